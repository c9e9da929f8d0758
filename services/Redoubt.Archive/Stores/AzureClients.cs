using System.Buffers.Text;
using System.Diagnostics;
using Azure.Core;
using Azure.Core.Pipeline;
using Azure.Identity;
using Azure.Storage;
using Azure.Storage.Blobs;

namespace Redoubt.Archive.Stores;

/// <summary>
/// The SDK's client of a container, with the credentials that are in force: the key in the URL's folder, else the environment's key,
/// else its workload identity. Nothing else is tried, so no metadata service is asked (docs/decisions/0253).
/// </summary>
internal sealed class AzureClients(AzureLocation location) : IDisposable
{
    private const string KeyName = "AZURE_STORAGE_KEY";
    private static readonly string[] IdentityVariables = ["AZURE_FEDERATED_TOKEN_FILE", "AZURE_CLIENT_ID", "AZURE_TENANT_ID"];
    private static readonly TimeSpan KeyKeptFor = TimeSpan.FromSeconds(1);

    private readonly HttpClient _http = new StoreConnections(location.Authorities, variable: null).CreateClient();
    private readonly Lock _lock = new();
    private BlobContainerClient? _client;
    private string? _key;
    private long _keyReadAt;

    /// <summary>Called for each request, so that bad credentials stall archiving instead of stopping the process.</summary>
    /// <exception cref="InvalidOperationException">The credentials or the endpoint cannot be used.</exception>
    public BlobContainerClient Current()
    {
        lock (_lock)
        {
            if (_client is null || Stopwatch.GetElapsedTime(_keyReadAt) >= KeyKeptFor)
            {
                // The client is replaced only when the key changes, because it caches the workload identity's access token.
                string? key = location.Credentials is { } folder ? ReadKey(folder) : Variable(KeyName);
                if (_client is null || key != _key)
                {
                    _client = Create(key);
                }

                _key = key;
                _keyReadAt = Stopwatch.GetTimestamp();
            }

            return _client;
        }
    }

    public void Dispose() => _http.Dispose();

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;

    private static string ReadKey(string folder) => FileCredentials.Read(folder, KeyName)
        ?? throw new InvalidOperationException($"there are no credentials: {KeyName} is missing or empty");

    private BlobContainerClient Create(string? key)
    {
        // This is the first API version whose listings take startFrom. The SDK's default is its newest, which a region may not have yet.
        var options = Configured(new BlobClientOptions(BlobClientOptions.ServiceVersion.V2026_02_06));
        var uri = new Uri($"{location.Endpoint}/{location.Container}");

        // The SDK would take the account for the container, and put each blob's name in the container's place.
        if (new BlobUriBuilder(uri) is not { BlobName: null or "" } parts || parts.BlobContainerName != location.Container)
        {
            throw new InvalidOperationException(
                $"the endpoint's path is wrong; write /{location.Account} after an IP address or port 10000, and no path otherwise");
        }

        return key switch
        {
            null => new BlobContainerClient(uri, Identity(uri), options),
            _ when Base64.IsValid(key) => new BlobContainerClient(uri, new StorageSharedKeyCredential(location.Account, key), options),
            _ => throw new InvalidOperationException($"{KeyName} is not base64; write the account key alone, not a connection string"),
        };
    }

    private WorkloadIdentityCredential Identity(Uri container)
    {
        if (Array.Find(IdentityVariables, name => Variable(name) is null) is { } missing)
        {
            throw new InvalidOperationException(
                $"there are no credentials; set {KeyName} or objectStore.secretName, or set up a workload identity ({missing} is not set)");
        }

        if (container.Scheme != Uri.UriSchemeHttps)
        {
            throw new InvalidOperationException("a workload identity's token is sent only over TLS; write an https endpoint");
        }

        // Instance discovery would ask the public cloud to validate AZURE_AUTHORITY_HOST, although the platform itself has set that host.
        return new WorkloadIdentityCredential(Configured(new WorkloadIdentityCredentialOptions { DisableInstanceDiscovery = true }));
    }

    private T Configured<T>(T options)
        where T : ClientOptions
    {
        options.Transport = new HttpClientTransport(_http);
        options.Retry.MaxRetries = 1;
        options.Retry.Delay = TimeSpan.FromMilliseconds(200);
        options.Retry.NetworkTimeout = Timeout.InfiniteTimeSpan;
        options.Diagnostics.IsLoggingEnabled = false;
        options.Diagnostics.IsDistributedTracingEnabled = false;
        return options;
    }
}

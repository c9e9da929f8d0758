using System.Runtime.CompilerServices;
using System.Security.Authentication;
using System.Xml;
using Azure;
using Azure.Identity;
using Azure.Storage;
using Azure.Storage.Blobs.Models;
using Azure.Storage.Blobs.Specialized;

namespace Redoubt.Archive.Stores;

/// <summary>An object store in an Azure Blob Storage container, or under a prefix of one. Each object is a block blob.</summary>
internal sealed class AzureStore(AzureLocation location) : IObjectStore
{
    /// <summary>The same as S3's. Azure's default is 5,000, and many callers read only the first few names.</summary>
    private const int NamesPerPage = 1000;
    private readonly AzureClients _clients = new(location);
    private readonly string _place = $"azure://{location.Account}/{location.Container}/{location.Prefix}";

    /// <summary>A request fails when the server sends nothing for so long: before its answer, or in the middle of it.</summary>
    public TimeSpan StallTimeout { get; init; } = TimeSpan.FromSeconds(30);

    private StoreRequests Requests => new(_place, StallTimeout, IsOfSdk, Reason);

    public async Task PutAsync(string name, ReadOnlyMemory<byte> contents, CancellationToken cancellation)
    {
        try
        {
            await UploadAsync(name, contents, cancellation).ConfigureAwait(false);
        }
        catch (ObjectStoreException e) when (e.InnerException is RequestFailedException { ErrorCode: "BlobArchived" })
        {
            // Storage writes again what cannot be read, and a blob in the archive tier cannot be overwritten.
            await DeleteAsync(name, cancellation).ConfigureAwait(false);
            await UploadAsync(name, contents, cancellation).ConfigureAwait(false);
        }
    }

    public Task<ArraySegment<byte>?> GetAsync(string name, byte[]? spare, CancellationToken cancellation) =>
        Requests.RunAsync<ArraySegment<byte>?>(name, async deadline =>
        {
            try
            {
                using var found = (await Blob(name).DownloadStreamingAsync(cancellationToken: deadline.Token).ConfigureAwait(false)).Value;
                return await StoreReads
                    .ReadAsync(found.Content, found.Details.ContentLength, spare, deadline.Token, () => deadline.CancelAfter(StallTimeout))
                    .ConfigureAwait(false);
            }
            catch (RequestFailedException e) when (e.ErrorCode == BlobErrorCode.BlobNotFound)
            {
                return null;
            }
        }, cancellation);

    public IAsyncEnumerable<StoredObject> ListAsync(string prefix, string after, CancellationToken cancellation)
    {
        string? start = after.Length == 0 ? null : location.Prefix + after;
        var options = new GetBlobsOptions { Prefix = location.Prefix + prefix, StartFrom = start, Traits = BlobTraits.Metadata };

        // startFrom includes its name. An account with a hierarchical namespace also lists its directories, and marks them in metadata.
        return ItemsAsync(prefix, deadline => _clients.Current().GetBlobsAsync(options, deadline), cancellation)
            .Where(blob => string.CompareOrdinal(blob.Name, start) > 0 && blob.Metadata?.ContainsKey("hdi_isfolder") != true)
            .Select(blob => new StoredObject(
                blob.Name[location.Prefix.Length..], blob.Properties.ContentLength ?? 0, blob.Properties.LastModified ?? default)
            {
                IsCold = blob.Properties.AccessTier == AccessTier.Archive,
            });
    }

    public async Task<IReadOnlyList<string>> FoldersAsync(CancellationToken cancellation)
    {
        var options = new GetBlobsByHierarchyOptions { Prefix = location.Prefix, Delimiter = "/" };
        return await ItemsAsync("", deadline => _clients.Current().GetBlobsByHierarchyAsync(options, deadline), cancellation)
            .Where(item => item.IsPrefix)
            .Select(item => item.Prefix[location.Prefix.Length..].TrimEnd('/'))
            .Distinct()
            .ToListAsync(cancellation).ConfigureAwait(false);
    }

    public async Task DeleteAsync(string name, CancellationToken cancellation)
    {
        try
        {
            await Requests.RunAsync(name, deadline => Blob(name).DeleteAsync(cancellationToken: deadline.Token), cancellation)
                .ConfigureAwait(false);
        }
        catch (ObjectStoreException e) when (e.InnerException is RequestFailedException { ErrorCode: "BlobNotFound" })
        {
            // The blob is gone already. The SDK's DeleteIfExists is not used, because it would also ignore a missing container.
        }
    }

    public void Dispose() => _clients.Dispose();

    /// <summary>The SDK's own exceptions, and those for exhausted retries, a malformed answer or a malformed identity setting.</summary>
    private static bool IsOfSdk(Exception e) =>
        e is RequestFailedException or AuthenticationFailedException or AggregateException or XmlException or FormatException
            or NullReferenceException or ArgumentException;

    /// <summary>Omits the request's ID and time, which would change the status at each attempt although the problem is the same.</summary>
    private static string Reason(Exception e) => e switch
    {
        RequestFailedException { ErrorCode: "BlobArchived" } =>
            "it is in the archive tier; rehydrate it, and take the archive out of the account's lifecycle rules",
        RequestFailedException { ErrorCode: "AuthorizationPermissionMismatch" } =>
            "the identity lacks a permission; give it the role Storage Blob Data Contributor on the container",
        RequestFailedException { Status: > 0 } failed => $"{FirstLine(e).TrimEnd('.')} ({failed.ErrorCode ?? $"HTTP {failed.Status}"})",
        AuthenticationFailedException => $"the workload identity got no token: {FirstLine(e.GetBaseException()).Split(" Trace ID:")[0]}",
        AggregateException or RequestFailedException or AuthenticationException when e.InnerException is { } inner => Reason(inner),
        HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError, InnerException: { } inner } => Reason(inner),

        // The SDK does not check that a listing's XML has the elements that it reads.
        XmlException or NullReferenceException => "the answer is not one of Blob Storage; check the endpoint",
        _ => FirstLine(e),
    };

    private static string FirstLine(Exception e) => e.Message.Split('\n')[0].Trim();

    private BlockBlobClient Blob(string name) => _clients.Current().GetBlockBlobClient(location.Prefix + name);

    private async Task UploadAsync(string name, ReadOnlyMemory<byte> contents, CancellationToken cancellation) =>
        await Requests.RunAsync(name, async deadline =>
        {
            deadline.CancelAfter(Requests.UploadTimeout(contents.Length));

            // The contents are copied, because the connection may still read them after a cancellation, when the caller reuses its buffer.
            using var stream = new MemoryStream(contents.ToArray(), writable: false);
            var options = new BlobUploadOptions { TransferValidation = new() { ChecksumAlgorithm = StorageChecksumAlgorithm.MD5 } };
            return await Blob(name).UploadAsync(stream, options, deadline.Token).ConfigureAwait(false);
        }, cancellation).ConfigureAwait(false);

    /// <summary>Each page is a request with its own deadline. A page may be empty and still not be the last.</summary>
    private async IAsyncEnumerable<T> ItemsAsync<T>(
        string prefix, Func<CancellationToken, AsyncPageable<T>> list, [EnumeratorCancellation] CancellationToken cancellation)
        where T : notnull
    {
        string? marker = null;
        do
        {
            var page = await Requests.RunAsync(
                prefix, deadline => list(deadline.Token).AsPages(marker, NamesPerPage).FirstAsync(deadline.Token).AsTask(), cancellation)
                .ConfigureAwait(false);
            foreach (var item in page.Values)
            {
                yield return item;
            }

            marker = page.ContinuationToken;
        }
        while (!string.IsNullOrEmpty(marker));
    }
}

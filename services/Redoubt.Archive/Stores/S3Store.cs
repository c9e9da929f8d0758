using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Amazon.SecurityToken;

namespace Redoubt.Archive.Stores;

/// <summary>A bucket, or what is below a prefix of one, of anything that speaks S3. Region, keys and endpoint that the URL does not name come from where every AWS client
/// has them (<c>AWS_REGION</c>, <c>AWS_ACCESS_KEY_ID</c>, <c>AWS_SECRET_ACCESS_KEY</c>, <c>AWS_ENDPOINT_URL_S3</c> or <c>AWS_ENDPOINT_URL</c>, profiles, roles).</summary>
public sealed class S3Store : IObjectStore
{
    private const string NoKeys = "there are no credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE";

    private readonly AmazonS3Client _client;
    private readonly string _bucket;
    private readonly string _prefix;
    private readonly S3Access _access;

    /// <param name="bucket">It must be there.</param>
    /// <param name="prefix">Before all names; empty, or ends in <c>/</c>.</param>
    /// <param name="access">What the URL names of endpoint, region and keys.</param>
    /// <remarks>To assume a role, by web identity or by a profile, the SDK makes an STS client by reflection: native programs must keep it.</remarks>
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(AmazonSecurityTokenServiceClient))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(AmazonSecurityTokenServiceConfig))]
    public S3Store(string bucket, string prefix, S3Access access)
    {
        if (bucket.EndsWith("--x-s3", StringComparison.Ordinal))
        {
            throw new FormatException($"s3://{bucket} is a directory bucket, whose listings are not sorted; use a general purpose bucket");
        }

        (_bucket, _prefix, _access) = (bucket, prefix, access);
        string? endpoint = access.Endpoint ?? Variable("AWS_ENDPOINT_URL_S3") ?? Variable("AWS_ENDPOINT_URL");
        var config = new AmazonS3Config
        {
            HttpClientFactory = new S3Transport(access.Authorities ?? Variable("AWS_CA_BUNDLE")),
            MaxErrorRetry = 1,

            // Other servers than Amazon's know neither the newer checksums nor a host name for each bucket. Uploads carry Content-MD5, which all know.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
            ForcePathStyle = endpoint is not null,
        };
        if (endpoint is not null)
        {
            access.RequireSupportAt(endpoint);
            config.ServiceURL = endpoint;
            config.AuthenticationRegion = access.Region ?? Variable("AWS_REGION") ?? Variable("AWS_DEFAULT_REGION") ?? "us-east-1";
        }
        else if (access.Region is { } region)
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        }

        try
        {
            _client = access.Credentials is { } folder ? new PortableS3Client(new FileCredentials(folder), config) : new PortableS3Client(config);
        }
        catch (AmazonClientException e)
        {
            throw new FormatException($"s3://{bucket}: {e.Message}", e);
        }
    }

    /// <summary>A request fails when the server sends nothing for so long: before its answer, or in the middle of it.</summary>
    public TimeSpan StallTimeout { get; init; } = TimeSpan.FromSeconds(30);

    private StoreRequests Requests =>
        new($"s3://{_bucket}/{_prefix}", StallTimeout, e => e is AmazonClientException or AmazonServiceException, Reason);

    /// <inheritdoc/>
    public async Task PutAsync(string name, ReadOnlyMemory<byte> contents, CancellationToken cancellation) => await AskAsync(name, async deadline =>
    {
        deadline.CancelAfter(Requests.UploadTimeout(contents.Length));
        using var stream = new MemoryStream(contents.ToArray(), writable: false);
        var request = new PutObjectRequest
        {
            BucketName = _bucket, Key = _prefix + name, InputStream = stream, UseChunkEncoding = false, ContentType = "application/octet-stream",
            MD5Digest = Convert.ToBase64String(MD5.HashData(contents.Span)),
            ServerSideEncryptionMethod = _access.ServerSideEncryption is { } method ? ServerSideEncryptionMethod.FindValue(method) : null,
            ServerSideEncryptionKeyManagementServiceKeyId = _access.KmsKeyId,
        };
        return await _client.PutObjectAsync(request, deadline.Token).ConfigureAwait(false);
    }, cancellation).ConfigureAwait(false);

    /// <inheritdoc/>
    public Task<ArraySegment<byte>?> GetAsync(string name, byte[]? spare, CancellationToken cancellation) => AskAsync<ArraySegment<byte>?>(name, async deadline =>
    {
        try
        {
            using var found = await _client.GetObjectAsync(new GetObjectRequest { BucketName = _bucket, Key = _prefix + name }, deadline.Token).ConfigureAwait(false);
            return await StoreReads.ReadAsync(found.ResponseStream, found.ContentLength, spare, deadline.Token, () => deadline.CancelAfter(StallTimeout)).ConfigureAwait(false);
        }
        catch (AmazonS3Exception e) when (e.StatusCode == HttpStatusCode.NotFound && e.ErrorCode != "NoSuchBucket")
        {
            return null;
        }
    }, cancellation);

    /// <inheritdoc/>
    public async IAsyncEnumerable<StoredObject> ListAsync(string prefix, string after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        string? startAfter = after.Length == 0 ? null : _prefix + after;
        var request = new ListObjectsV2Request { BucketName = _bucket, Prefix = _prefix + prefix, StartAfter = startAfter };
        ListObjectsV2Response page;
        do
        {
            page = await AskAsync(prefix, deadline => _client.ListObjectsV2Async(request, deadline.Token), cancellation).ConfigureAwait(false);

            // In a versioned bucket SeaweedFS lists the key that it was to start after.
            foreach (var found in (page.S3Objects ?? []).Where(o => string.CompareOrdinal(o.Key, startAfter) > 0))
            {
                yield return new StoredObject(found.Key[_prefix.Length..], found.Size ?? 0, found.LastModified ?? default)
                {
                    IsCold = found.StorageClass == S3StorageClass.Glacier || found.StorageClass == S3StorageClass.DeepArchive,
                };
            }

            // S3Proxy refuses a request that has both.
            request.StartAfter = null;
            request.ContinuationToken = page.NextContinuationToken;
        }
        while (page.IsTruncated == true);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> FoldersAsync(CancellationToken cancellation)
    {
        var (request, folders) = (new ListObjectsV2Request { BucketName = _bucket, Prefix = _prefix, Delimiter = "/" }, new List<string>());
        ListObjectsV2Response page;
        do
        {
            page = await AskAsync("", deadline => _client.ListObjectsV2Async(request, deadline.Token), cancellation).ConfigureAwait(false);
            folders.AddRange((page.CommonPrefixes ?? []).Select(p => p[_prefix.Length..].TrimEnd('/')));
            request.ContinuationToken = page.NextContinuationToken;
        }
        while (page.IsTruncated == true);
        return folders;
    }

    /// <inheritdoc/>
    public async Task DeleteAsync(string name, CancellationToken cancellation)
    {
        try
        {
            await AskAsync(name, deadline => _client.DeleteObjectAsync(_bucket, _prefix + name, deadline.Token), cancellation)
                .ConfigureAwait(false);
        }
        catch (ObjectStoreException e) when (e.InnerException is AmazonS3Exception { ErrorCode: "NoSuchKey" })
        {
            // Google Cloud Storage answers 404 where Amazon answers 204.
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _client.Dispose();

    private Task<T> AskAsync<T>(string name, Func<CancellationTokenSource, Task<T>> ask, CancellationToken cancellation) =>
        Requests.RunAsync(name, ask, cancellation);

    private static string Reason(Exception e) => e switch
    {
        AmazonS3Exception { ErrorCode: "InvalidObjectState" } => "it is in an archive storage class; restore it there, and take the archive out of the bucket's transition rules",
        { InnerException: { } inner } when e.Message.Contains("inner exception", StringComparison.Ordinal) || inner is HttpRequestException => Reason(inner),

        // The client tells of every place where it looked for keys, on a line each.
        _ when e.Message.Contains("credentials", StringComparison.OrdinalIgnoreCase) && e.Message.Contains('\n', StringComparison.Ordinal) => NoKeys,
        _ => e.Message.ReplaceLineEndings(" "),
    };

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}

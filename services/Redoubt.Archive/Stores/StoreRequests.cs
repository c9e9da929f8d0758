namespace Redoubt.Archive.Stores;

/// <summary>
/// Applies deadlines and retries to a store's requests (docs/decisions/0124). An SDK's own timeout may cover only the headers, and an SDK
/// may not retry a request whose body breaks off.
/// </summary>
/// <param name="Place">The store's URL. Error messages append the object's name to it.</param>
/// <param name="StallTimeout">A request fails when the server sends nothing for so long.</param>
/// <param name="IsOfSdk">Whether the SDK reports a failed request with this exception.</param>
/// <param name="Reason">Describes a failure in one line.</param>
internal readonly record struct StoreRequests(
    string Place, TimeSpan StallTimeout, Func<Exception, bool> IsOfSdk, Func<Exception, string> Reason)
{
    private const double SlowestUploadBytesPerSecond = 32 * 1024;

    /// <summary>The deadline of an upload. It grows with the size, because socket buffers hide whether the upload makes progress.</summary>
    public TimeSpan UploadTimeout(int bytes) => StallTimeout + TimeSpan.FromSeconds(bytes / SlowestUploadBytesPerSecond);

    /// <summary>Runs a request, which may extend its deadline. One that stalls or breaks off is run once more.</summary>
    public async Task<T> RunAsync<T>(string name, Func<CancellationTokenSource, Task<T>> request, CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            using var deadline = cancellation.WithTimeout(StallTimeout);
            try
            {
                return await request(deadline).ConfigureAwait(false);
            }
            catch (Exception e) when (IsOfSdk(e)
                || e is HttpRequestException or IOException or TimeoutException or InvalidOperationException or OperationCanceledException)
            {
                cancellation.ThrowIfCancellationRequested();
                bool stalled = e is OperationCanceledException || deadline.IsCancellationRequested;
                if (attempt > 1 || !(stalled || e is IOException))
                {
                    throw new ObjectStoreException($"{Place}{name}: {(stalled ? "the store stopped answering" : Reason(e))}", e);
                }
            }
        }
    }
}

using Grpc.Core;
using Redoubt.Load.Files;
using Redoubt.Protocol.V1;

namespace Redoubt.Load.Reports;

/// <summary>Reads a volume's load history from one storage process, over gRPC.</summary>
internal sealed class StoredLoad(LoadService.LoadServiceClient storage, string volume) : ILoadCopy
{
    public static DateTime Deadline => DateTime.UtcNow.AddSeconds(5);

    public async Task<IReadOnlyList<LoadHeader>> ListAsync(CancellationToken cancellation)
    {
        try
        {
            using var call = storage.ListLoadAsync(new ListLoadRequest { Volume = volume }, null, Deadline, cancellation);
            return [.. (await call.ConfigureAwait(false)).Headers.Select(header => LoadHeader.Read(header.Span))];
        }
        catch (Exception e) when (e is RpcException or InvalidDataException)
        {
            throw Failure(e);
        }
    }

    public async Task<IReadOnlyList<ReadOnlyMemory<byte>>> GetAsync(IReadOnlyList<string> names, CancellationToken cancellation)
    {
        try
        {
            var request = new GetLoadRequest { Volume = volume, Names = { names } };
            using var call = storage.GetLoadAsync(request, null, Deadline, cancellation);
            return [.. (await call.ConfigureAwait(false)).Files.Select(file => file.Memory)];
        }
        catch (RpcException e)
        {
            throw Failure(e);
        }
    }

    private IOException Failure(Exception e) => new(
        (e as RpcException)?.StatusCode switch
        {
            StatusCode.NotFound => $"Storage has no volume {volume}; if it was a branch, it has been deleted or reset.",
            StatusCode.Unavailable or StatusCode.DeadlineExceeded => "No storage copy answers; look at the cluster's status.",
            _ => $"Storage cannot read the load history: {((e as RpcException)?.Status.Detail ?? e.Message).TrimEnd('.')}.",
        },
        e);
}

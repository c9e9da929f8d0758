using Grpc.Core;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Hosting;

/// <summary>How a gRPC method gets at the volume that <see cref="GuardInterceptor"/> has checked and holds open for its call.</summary>
internal static class CallVolume
{
    /// <summary>The segment that a request names.</summary>
    /// <exception cref="UnknownSegmentException">Another volume's, or a group that this volume does not have.</exception>
    public static Segment Segment(this ServerCallContext context, SegmentId? id) => Of(context).Find(id);

    /// <summary>The volume that a request names.</summary>
    /// <exception cref="UnknownSegmentException">It is another.</exception>
    public static VolumeHost Volume(this ServerCallContext context, string id)
    {
        _ = context.Segment(new SegmentId { Volume = id });
        return Of(context);
    }

    /// <summary>Streams what the volume answers.</summary>
    public static async Task SendAsync<T>(this ServerCallContext context, IServerStreamWriter<T> stream, IAsyncEnumerable<T> chunks)
    {
        await foreach (var chunk in chunks.ConfigureAwait(false))
        {
            await stream.WriteAsync(chunk, context.CancellationToken).ConfigureAwait(false);
        }
    }

    private static VolumeHost Of(ServerCallContext context) =>
        context.GetHttpContext().Features.Get<VolumeHost>() ?? throw new InvalidOperationException("the call has not been checked");
}

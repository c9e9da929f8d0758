using Grpc.Core;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Tenants;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Hosting;

/// <summary>Gives a gRPC method the volume that <see cref="GuardInterceptor"/> has checked and holds open for its call.</summary>
internal static class CallVolume
{
    /// <summary>The tenant to which the call's connection belongs.</summary>
    public static OpenTenant Tenant(this ServerCallContext context) => Checked<OpenTenant>(context);

    /// <exception cref="UnknownSegmentException">Another volume's, or a group that this volume does not have.</exception>
    public static Segment Segment(this ServerCallContext context, SegmentId? id) => Checked<VolumeHost>(context).Find(id);

    public static VolumeHost Volume(this ServerCallContext context, string id)
    {
        _ = context.Segment(new SegmentId { Volume = id });
        return Checked<VolumeHost>(context);
    }

    public static async Task SendAsync<T>(this ServerCallContext context, IServerStreamWriter<T> stream, IAsyncEnumerable<T> chunks)
    {
        await foreach (var chunk in chunks.ConfigureAwait(false))
        {
            await stream.WriteAsync(chunk, context.CancellationToken).ConfigureAwait(false);
        }
    }

    private static T Checked<T>(ServerCallContext context) =>
        context.GetHttpContext().Features.Get<T>() ?? throw new InvalidOperationException("the call has not been checked");
}

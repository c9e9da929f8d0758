using Google.Protobuf;
using Grpc.Core;
using Redoubt.Load.Files;
using Redoubt.Load.Reports;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Load;
using Redoubt.Storage.Tenants;

namespace Redoubt.Storage.Hosting;

/// <summary>Serves the load history over gRPC.</summary>
internal sealed class LoadGrpcService : LoadService.LoadServiceBase
{
    public override Task<PutLoadReply> PutLoad(PutLoadRequest request, ServerCallContext context)
    {
        var host = context.Tenant();
        try
        {
            if (!LoadHeader.Read(request.Contents.Span).HasSeconds)
            {
                throw new InvalidDataException("it has no seconds");
            }

            if (host.Budget.IsUrgent)
            {
                throw new IOException("its free space is critically low");
            }

            Folder(host, request.Volume).Put(request.Contents.Span);
            return Task.FromResult(new PutLoadReply());
        }
        catch (InvalidDataException e)
        {
            throw new ArgumentException($"{host.Name} refuses a minute of the load history: {e.Message}", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new RpcException(new Status(StatusCode.ResourceExhausted, $"{host.Name} cannot store the load history: {e.Message}"));
        }
    }

    public override Task<LoadListing> ListLoad(ListLoadRequest request, ServerCallContext context) =>
        Task.FromResult(
            new LoadListing { Headers = { Folder(context.Tenant(), request.Volume).List().Select(header => Wrap(header.ToBytes())) } });

    public override Task<LoadContents> GetLoad(GetLoadRequest request, ServerCallContext context) =>
        request.Names.Count <= ILoadCopy.MaxNames
            ? Task.FromResult(
                new LoadContents { Files = { request.Names.Select(Folder(context.Tenant(), request.Volume).Read).Select(Wrap) } })
            : throw new ArgumentException($"a request may name at most {ILoadCopy.MaxNames} files");

    public override Task<LoadVolumes> ListLoadVolumes(ListLoadVolumesRequest request, ServerCallContext context)
    {
        var host = context.Tenant();
        var reply = new LoadVolumes();
        foreach (string volume in host.Load.Volumes)
        {
            if (host.Load.Find(volume) is { } folder)
            {
                reply.Digests[volume] = LoadStore.DigestOf(folder);
            }
        }

        return Task.FromResult(reply);
    }

    private static ByteString Wrap(byte[]? bytes) => UnsafeByteOperations.UnsafeWrap(bytes);

    private static LoadFolder Folder(OpenTenant host, string volume) =>
        host.Load.Find(volume) ?? throw new RpcException(new Status(StatusCode.NotFound, $"{host.Name} has no such volume"));
}

using System.Diagnostics;
using Grpc.Core;
using Redoubt.History.Servers;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.History.Changes;

/// <summary>Sends history requests to storage: first to the copy that reaches back furthest, and after a failure to the next.</summary>
internal sealed class HistoryCopies(StorageClient storage, string root)
{
    /// <summary>A call may have to read much WAL, so this is long. A copy that exceeds it moves to the end of the order.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan StateTimeout = TimeSpan.FromSeconds(5), StragglerTimeout = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);
    private (string Name, string Endpoint)[]? _order;

    /// <summary>The volume of the cluster, or of a branch.</summary>
    public string Root => root;

    /// <summary>The fallback for pages that are older than every copy's horizon; null if there is none.</summary>
    public Func<ReadPastRequest, CancellationToken, Task<ReadPastReply>>? OlderPages { get; set; }

    public async Task<ReadPastReply> ReadPastAsync(ReadPastRequest request, CancellationToken cancellation)
    {
        try
        {
            return await AskAsync((to, with) => to.ReadPastAsync(request, with), cancellation);
        }
        catch (PastGoneException) when (OlderPages is not null)
        {
            return await OlderPages(request, cancellation);
        }
    }

    /// <exception cref="PastGoneException">A copy no longer has the data, and no other copy answers with it.</exception>
    /// <exception cref="HistoryException">No copy answers.</exception>
    public async Task<T> AskAsync<T>(
        Func<HistoryService.HistoryServiceClient, CallOptions, AsyncUnaryCall<T>> call, CancellationToken cancellation)
    {
        var copies = _order ??= await RankAsync(cancellation);
        var clock = Stopwatch.StartNew();
        string? gone = null, problem = null;
        foreach (var copy in copies.TakeWhile((_, i) => i < 3 || clock.Elapsed < Deadline))
        {
            try
            {
                var options = new CallOptions(deadline: DateTime.UtcNow + CallTimeout, cancellationToken: cancellation);
                return await call(new(storage.ChannelTo(copy.Endpoint)), options);
            }
            catch (RpcException e) when (e.Refusal() == Refusal.Horizon)
            {
                gone ??= e.Reason();
            }
            catch (RpcException e)
            {
                cancellation.ThrowIfCancellationRequested();
                problem ??= $"{copy.Name}: {e.Reason().TrimEnd('.')}";
                if (e.Refusal() != Refusal.Partition)
                {
                    _order = [.. _order.Where(other => other != copy), copy];
                }
            }
        }

        if (gone is not null)
        {
            throw new PastGoneException(gone);
        }

        throw new HistoryException(
            $"Storage cannot read its history now ({problem ?? "no process runs"})", "check the cluster's status, and try again.");
    }

    /// <summary>Whether the copy that is first in the order knows of archived WAL.</summary>
    public async Task<bool> IsArchivedAsync(CancellationToken cancellation)
    {
        var client = new SegmentService.SegmentServiceClient(storage.ChannelTo((_order ??= await RankAsync(cancellation))[0].Endpoint));
        var state = await client.GetProcessStateAsync(new ProcessStateRequest(), null, DateTime.UtcNow + StateTimeout, cancellation);
        return state.Segments.Any(segment => segment.Archived != 0 || segment.Archives);
    }

    private async Task<(string Name, string Endpoint)[]> RankAsync(CancellationToken cancellation)
    {
        (string Name, string Endpoint)[] all = [.. storage.Processes];
        if (all.Length < 2)
        {
            return all;
        }

        using var over = cancellation.WithTimeout(StateTimeout);
        ulong[] starts = await Task.WhenAll(all.Select(async copy =>
        {
            try
            {
                var client = new SegmentService.SegmentServiceClient(storage.ChannelTo(copy.Endpoint));
                var state = await client.GetProcessStateAsync(new ProcessStateRequest(), cancellationToken: over.Token);
                over.CancelAfter(StragglerTimeout);
                return state.Segments.Max(segment => segment.Joined ? Math.Max(segment.LogStart, segment.Horizon) : ulong.MaxValue - 1);
            }
            catch (RpcException)
            {
                return ulong.MaxValue;
            }
        }));
        cancellation.ThrowIfCancellationRequested();
        return [.. all.Index().OrderBy(copy => starts[copy.Index]).Select(copy => copy.Item)];
    }
}

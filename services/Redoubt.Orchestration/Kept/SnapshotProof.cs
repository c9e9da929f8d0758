using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Orchestration.Kept;

/// <summary>Proves a snapshot readable, with a restore's calls. A copy gets the shards that it lacks from their holders.</summary>
/// <param name="storage">Its processes may still be starting.</param>
internal sealed class SnapshotProof(StorageClient storage, string volume, string pin)
{
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(30), RetryInterval = TimeSpan.FromMilliseconds(200);
    private readonly Stopwatch _stalled = new();

    /// <summary>The key of the last page read from the current group. A retry continues after it, on any copy.</summary>
    private ByteString _after = ByteString.Empty;

    /// <returns>Why the snapshot cannot be read, as a clause, or null if every page was read.</returns>
    public async Task<string?> ReadAsync(int groups, CancellationToken cancellation)
    {
        for (uint group = 0; group < groups; group++)
        {
            if (await ReadGroupAsync(new SegmentId { Volume = volume, Group = group }, cancellation) is { } failure)
            {
                return failure;
            }
        }

        return null;
    }

    private async Task<string?> ReadGroupAsync(SegmentId segment, CancellationToken cancellation)
    {
        _after = ByteString.Empty;
        _stalled.Restart();
        while (true)
        {
            var failures = new List<RpcException>();
            foreach (var (_, endpoint) in storage.Processes.ToList())
            {
                try
                {
                    await ReadFromAsync(new(storage.ChannelTo(endpoint)), segment, cancellation);
                    return null;
                }
                catch (RpcException e)
                {
                    cancellation.ThrowIfCancellationRequested();
                    failures.Add(e);
                }
            }

            if (_stalled.Elapsed > StallTimeout || (failures.Count > 0 && failures.TrueForAll(e => e.Refusal() == Refusal.NoSnapshot)))
            {
                return failures.Find(e => e.Status.DebugException is null)?.Reason().TrimEnd('.') ?? "its storage does not answer";
            }

            await Task.Delay(RetryInterval, cancellation);
        }
    }

    private async Task ReadFromAsync(SnapshotService.SnapshotServiceClient copy, SegmentId segment, CancellationToken cancellation)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        silence.CancelAfter(StallTimeout);
        using var rows = copy.GetBase(new() { Segment = segment, Pin = pin }, cancellationToken: silence.Token);
        while (!(await NextAsync(rows.ResponseStream)).Last)
        {
            // The rows are discarded. Receiving them is the proof, because storage verifies what it sends.
        }

        using var pages = copy.FetchPinnedPages(new() { Segment = segment, Pin = pin, After = _after }, cancellationToken: silence.Token);
        while (await NextAsync(pages.ResponseStream) is { Last: false } chunk)
        {
            if (!chunk.Keys.IsEmpty)
            {
                _after = ByteString.CopyFrom(chunk.Keys.Span[^PageKey.EncodedLength..]);
                _stalled.Restart();
            }
        }

        async Task<T> NextAsync<T>(IAsyncStreamReader<T> stream)
        {
            silence.CancelAfter(StallTimeout);
            return await stream.MoveNext(silence.Token)
                ? stream.Current
                : throw new RpcException(new Status(StatusCode.DataLoss, "the answer of storage has ended early"));
        }
    }
}

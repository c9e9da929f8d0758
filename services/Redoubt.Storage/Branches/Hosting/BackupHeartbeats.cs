using System.Collections.Concurrent;
using Grpc.Core;
using Redoubt.Archive.Targets;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Branches.Members;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Branches.Hosting;

/// <summary>
/// Writes the <see cref="Heartbeat"/> of branches whose archivers have stopped, so that a time at which a branch slept can be restored. It
/// opens no branch. An acknowledged commit is on a write quorum, so if all WAL of a read quorum is archived, the archive lacks no commit.
/// </summary>
internal sealed class BackupHeartbeats(VolumeHost root, BranchMembers members)
{
    private readonly WakeUp _wanted = new(root.Options.Time);
    private readonly ConcurrentDictionary<BackupJob, bool> _stopped = [];
    private readonly Repeated _failures = new();

    /// <summary>Writes a heartbeat at once, because the archivers' final one would end a restore's wait.</summary>
    public void WriteSoon(BackupJob job)
    {
        _stopped[job] = true;
        _wanted.Set();
    }

    /// <param name="sleeping">Returns the finished jobs of the branches that are not hidden.</param>
    public async Task RunAsync(Func<List<BackupJob>> sleeping, CancellationToken cancellation)
    {
        var time = root.Options.Time;
        for (long round = time.GetTimestamp(); !cancellation.IsCancellationRequested;)
        {
            bool isRound = time.GetElapsedTime(round) >= Heartbeat.LongestInterval;
            round = isRound ? time.GetTimestamp() : round;
            HashSet<BackupJob> stopped = [.. _stopped.Keys.Where(job => _stopped.TryRemove(job, out _))];
            var jobs = sleeping();
            try
            {
                await WriteAsync(jobs.FindAll(job => isRound || stopped.Contains(job)), stopped, cancellation).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                if (!cancellation.IsCancellationRequested && _failures.IsDue(e.Message, out _))
                {
                    root.Parts.Logger.BranchUpkeepFailed($"the heartbeat of a branch's archive cannot be written: {e.Message}");
                }
            }

            var left = Heartbeat.LongestInterval - time.GetElapsedTime(round);
            var untilRound = left > TimeSpan.Zero ? left : TimeSpan.Zero;
            await _wanted.WaitAsync(jobs.Count == 0 ? Timeout.InfiniteTimeSpan : untilRound, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task<BranchStatesReply?> AskAsync(Peer peer, BranchStatesRequest request, CancellationToken cancellation)
    {
        try
        {
            return await peer.Client.GetBranchStatesAsync(request, CatalogQuorum.Options(cancellation)).ConfigureAwait(false);
        }
        catch (RpcException)
        {
            return null;
        }
    }

    /// <summary>The first copy that answers writes a round's heartbeats.</summary>
    private async Task WriteAsync(List<BackupJob> jobs, HashSet<BackupJob> stopped, CancellationToken cancellation)
    {
        if (jobs.Count == 0)
        {
            return;
        }

        var (now, request) = (root.Options.Time.GetUtcNow(), new BranchStatesRequest { Segment = root.Peers.Id(0) });
        var replies = await Task.WhenAll(root.Peers.All.Select(
            async peer => (peer.Index, Reply: await AskAsync(peer, request, cancellation).ConfigureAwait(false)))).ConfigureAwait(false);
        var states = replies.Append((root.Options.Index, Reply: members.Answer(request)))
            .SelectMany(r => (r.Reply?.Opened ?? []).Where(state => state.Sound).Select(state => (r.Index, state.Volume, state.Scl)))
            .ToLookup(state => state.Volume);
        await Parallel.ForEachAsync(jobs, cancellation, async (job, token) =>
        {
            var copies = states[job.Archive.Volume].ToList();
            if (job.CompleteAt is { } end && copies.Count >= root.Options.Shape.ReadQuorum && copies.TrueForAll(c => c.Scl <= end)
                && (stopped.Contains(job) || copies.Min(c => c.Index) == root.Options.Index)
                && await job.HasClaimAsync(token).ConfigureAwait(false))
            {
                await new Heartbeat(now, end, now + Heartbeat.LongestInterval).WriteAsync(job.Archive, token).ConfigureAwait(false);
            }
        }).ConfigureAwait(false);
    }
}

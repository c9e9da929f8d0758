using Redoubt.Compute.Volume;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Shipping;

/// <summary>
/// Checks that storage still has the WAL of one group that the writer has dropped from memory, as of this object's creation. A write quorum
/// has acknowledged that WAL, so a blocking set of copies can lack it only if disks were put back to an older state (docs/decisions/0157).
/// </summary>
internal sealed class DroppedWal(IVolumeOwner writer, GroupLog log, int group)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AskEvery = TimeSpan.FromMilliseconds(500);
    private readonly ulong _end = log.DroppedEnd;

    /// <summary>The message for the user if this WAL is lost.</summary>
    public string Problem => $"storage lacks acknowledged WAL up to {new Lsn(_end)}, as after its disks were put back from an older copy";

    private IEnumerable<ISegment> Copies => writer.CopiesOf(group);

    /// <summary>
    /// Lets the writer's greeting of a copy go on only if the copy has this WAL, or another copy has it to give. Otherwise the copy would
    /// be told a VDL or a truncation above WAL that nobody has, and would refuse every later recovery.
    /// </summary>
    /// <exception cref="SegmentUnavailableException">The greeting must stop. If the WAL is lost, the writer has been notified.</exception>
    public async Task AdmitAsync(ISegment segment, SegmentState state, CancellationToken cancellationToken)
    {
        if (!state.Joined || state.Epoch > writer.Volume.Epoch || IsOn(state))
        {
            return;
        }

        writer.Learn(state.Configuration);
        var calls = Copies.Where(other => other != segment).Select(other => AskAsync(other, cancellationToken));
        List<Vote> lacking = [state.Vote];
        await foreach (var answer in TimedCalls.AsTheyArrive(calls).ConfigureAwait(false))
        {
            if (answer is null || answer.Epoch > writer.Volume.Epoch)
            {
                continue;
            }

            if (IsOn(answer))
            {
                if (IsForeign(state))
                {
                    throw Refusal(segment, "its disk has another history of the volume; empty it");
                }

                return;
            }

            lacking.AddRange(answer.Joined ? [answer.Vote] : []);
        }

        cancellationToken.ThrowIfCancellationRequested();
        if (new Quorum(writer.Configuration, writer.Shape, group).IsMet(QuorumKind.Blocking, lacking))
        {
            writer.Lose(this);
        }

        throw Refusal(segment, $"it lacks WAL up to {new Lsn(_end)}, and no copy that has it answers");
    }

    /// <summary>After the loss: returns when a recovery would cut off nothing that any copy has.</summary>
    /// <param name="waiting">Receives a description of what it waits for.</param>
    public async Task WaitForCopiesAsync(Action<string> waiting, CancellationToken cancellationToken)
    {
        while (true)
        {
            var states = await Task.WhenAll(Copies.Select(copy => AskAsync(copy, cancellationToken))).ConfigureAwait(false);
            var answers = states.OfType<SegmentState>().ToList();
            int holders = answers.Count(IsOn);
            if (holders >= writer.Shape.WriteQuorum || (holders == 0 && answers.Count == states.Length)
                || answers.Exists(answer => answer.Epoch > writer.Volume.Epoch))
            {
                return;
            }

            writer.Learn(ConfigurationRules.Newest(answers));
            string silent = string.Join(", ", Copies.Where((_, copy) => states[copy] is null).Select(copy => copy.Name));
            waiting(holders > 0 ? $"{Problem}; the copies fetch it from one that has it"
                : $"{Problem}; start {silent}, which may have it, with an empty disk if its own is lost");
            await Task.Delay(AskEvery, cancellationToken).ConfigureAwait(false);
        }
    }

    private static SegmentUnavailableException Refusal(ISegment segment, string why) => new(segment.Name, why);

    private Task<SegmentState?> AskAsync(ISegment segment, CancellationToken cancellationToken) =>
        TimedCalls.TryAsync(segment.GetStateAsync, CallTimeout, writer.Time, cancellationToken);

    private bool IsOn(SegmentState state) => !IsForeign(state) && GroupView.Cut(state.Scl, state, writer.Volume.Histories[group]) >= _end;

    /// <summary>Disks that were put back count the same epochs again, so another writer may have had this one's.</summary>
    private bool IsForeign(SegmentState state) =>
        state.Truncations.FirstOrDefault(t => t.Epoch == writer.Volume.Epoch) is { } start
        && (start.Above != writer.Volume.End.Vdl || state.Scl > Math.Max(log.ShippedEnd, start.GroupEnd));
}

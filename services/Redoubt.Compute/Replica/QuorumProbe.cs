using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Replica;

/// <summary>Asks the copies of one group whether a promotion would find its quorum, and a holder of every page, now.</summary>
internal static class QuorumProbe
{
    /// <param name="known">The newest configuration that the caller has seen; an answer may bring a newer one.</param>
    /// <param name="timeout">For each copy. The rest of them are not waited for once there is a quorum.</param>
    public static async Task<bool> IsMetAsync(
        IReadOnlyList<ISegment> copies, VolumeConfiguration? known, VolumeShape shape, TimeSpan timeout)
    {
        var votes = new List<Vote?>();
        var held = Partitions.None;
        var calls = copies.Select(copy => TimedCalls.TryAsync(copy.GetStateAsync, timeout, TimeProvider.System, CancellationToken.None));
        await foreach (var state in TimedCalls.AsTheyArrive(calls).ConfigureAwait(false))
        {
            known = state?.Configuration.IsNewerThan(known) == true ? state.Configuration : known;
            votes.Add(state is { Joined: true } ? state.Vote : null);
            held |= state is { Joined: true, StoreDamaged: false } ? state.Pages() : Partitions.None;
            if (held == Partitions.All && new Quorum(known, shape, copies[0].Group).IsMet(QuorumKind.Recovery, votes))
            {
                return true;
            }
        }

        return false;
    }
}

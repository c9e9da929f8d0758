using System.Numerics;
using Google.Protobuf.Collections;
using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>
/// Counts every quorum of one protection group (docs/decisions/0115): by disk id, under one generation, and in both sets while the
/// configuration has a next one. Immutable.
/// </summary>
/// <param name="configuration">The newest configuration that the caller knows. With null, no vote counts.</param>
public sealed class Quorum(VolumeConfiguration? configuration, VolumeShape shape, int group)
{
    /// <summary>The configuration's generation; 0 if there is none.</summary>
    public ulong Generation => configuration?.Generation ?? 0;

    public int Needed(QuorumKind kind) => kind switch
    {
        QuorumKind.Write => shape.WriteQuorum,
        QuorumKind.Read => shape.ReadQuorum,
        QuorumKind.Recovery => Math.Max(shape.WriteQuorum, shape.ReadQuorum),
        _ => shape.Copies - shape.WriteQuorum + 1,
    };

    /// <summary>Where a vote counts: nowhere if it is absent, of another generation, or of a disk that is not named.</summary>
    public Seat SeatOf(Vote? vote) => vote is not null && vote.Generation == Generation ? SeatOf(vote.Disk) : default;

    /// <summary>Where the configuration names a disk.</summary>
    public Seat SeatOf(string disk)
    {
        if (configuration is null)
        {
            return default;
        }

        int member = CopyOf(configuration.Members, disk);
        int next = configuration.Next.Count == 0 ? member : CopyOf(configuration.Next, disk);
        return member < 0 && next < 0 ? default : new Seat(Generation, Math.Max(member, next), member >= 0, next >= 0);
    }

    /// <summary>Counts the votes in each of the two sets, and returns the smaller count. A disk counts only once.</summary>
    public int Count(IEnumerable<Vote?> votes)
    {
        uint members = 0, next = 0;
        foreach (var vote in votes)
        {
            var seat = SeatOf(vote);
            members |= seat.InMembers ? 1U << seat.Copy : 0;
            next |= seat.InNext ? 1U << seat.Copy : 0;
        }

        return Math.Min(BitOperations.PopCount(members), BitOperations.PopCount(next));
    }

    public bool IsMet(QuorumKind kind, IEnumerable<Vote?> votes) => Count(votes) >= Needed(kind);

    /// <summary>The highest value that a quorum has reached; 0: there is no quorum. Allocates nothing.</summary>
    /// <param name="seats">By copy: who reported the value.</param>
    /// <param name="values">By copy: an LSN or a time.</param>
    public ulong Reached(QuorumKind kind, ReadOnlySpan<Seat> seats, ReadOnlySpan<ulong> values)
    {
        Span<ulong> members = stackalloc ulong[seats.Length];
        Span<ulong> next = stackalloc ulong[seats.Length];
        for (int copy = 0; copy < seats.Length; copy++)
        {
            bool isCurrent = seats[copy].Generation == Generation;
            members[copy] = isCurrent && seats[copy].InMembers ? values[copy] : 0;
            next[copy] = isCurrent && seats[copy].InNext ? values[copy] : 0;
        }

        members.Sort();
        next.Sort();
        return Math.Min(members[^Needed(kind)], next[^Needed(kind)]);
    }

    private int CopyOf(RepeatedField<ConfigurationMember> set, string disk)
    {
        for (int copy = 0; copy < set.Count; copy++)
        {
            if (set[copy].Disks[group] == disk)
            {
                return copy;
            }
        }

        return -1;
    }
}

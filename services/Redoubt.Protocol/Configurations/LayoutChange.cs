using Google.Protobuf.Collections;
using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>
/// Computes the issuer's steps towards a <see cref="PageLayout"/>, without I/O (docs/decisions/0176). First the copies are additionally
/// assigned the pages that they lack, one copy at a time. Then all give up the pages that they no longer need.
/// </summary>
/// <param name="record">The issuer's record, with six members and no next set.</param>
internal sealed class LayoutChange(VolumeConfiguration record, PageLayout layout)
{
    private readonly Partitions[] _wanted = Choose(record.Members, layout);

    /// <summary>True when the record assigns what is wanted.</summary>
    public bool IsIssued => record.Members.Select(m => m.Assigned()).SequenceEqual(_wanted);

    /// <summary>The members of the next configuration; null: none is due.</summary>
    /// <param name="copies">The answers of all members, by copy.</param>
    public IEnumerable<ConfigurationMember>? Next(IReadOnlyList<ProcessState> copies)
    {
        if (IsIssued || !copies.All(c => c.IncompleteBranches == 0) || !record.Members.All(HasWhatItKeeps))
        {
            return null;
        }

        var lacking = record.Members.FirstOrDefault(m => !m.Assigned().Covers(_wanted[m.Copy]));
        return lacking is null
            ? record.Members.Select(m => m.With(_wanted[m.Copy]))
            : record.Members.Select(m => m == lacking ? m.With(m.Assigned() | _wanted[m.Copy]) : m);

        bool HasWhatItKeeps(ConfigurationMember member) => copies[(int)member.Copy].Segments[0] is { Joined: true } state
            && state.Membership == record.Generation && state.State != "failed" && state.Applied >= state.LogStart
            && state.Pages().Covers(member.Assigned() & _wanted[member.Copy]);
    }

    /// <summary>Spreads each shard's holders over the most zones, then moves the fewest pages, then prefers the first copies.</summary>
    private static Partitions[] Choose(RepeatedField<ConfigurationMember> members, PageLayout layout)
    {
        if (layout == PageLayout.Full)
        {
            return [.. members.Select(_ => Partitions.All)];
        }

        var (first, second) = layout == PageLayout.TwoShards
            ? (Partitions.Shards[0], Partitions.Shards[1])
            : (Partitions.All, Partitions.None);
        return Enumerable.Range(0, 1 << members.Count)
            .Where(chosen => int.PopCount(chosen) == PageLayouts.Holders)
            .Select(chosen => members.Select(m => (chosen >> (int)m.Copy & 1) != 0 ? first : second).ToArray())
            .MaxBy(choice => (Zones(choice), -Missing(choice)))!;

        int Zones(Partitions[] choice) =>
            Partitions.Shards.Sum(shard => members.Where(m => choice[m.Copy].Covers(shard)).DistinctBy(m => m.Zone).Count());
        int Missing(Partitions[] choice) => members.Sum(m => (choice[m.Copy] - m.Assigned()).ShardNumbers().Length);
    }
}

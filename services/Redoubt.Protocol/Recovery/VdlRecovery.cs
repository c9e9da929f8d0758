using System.Numerics;
using Redoubt.Wal;

namespace Redoubt.Protocol.Recovery;

/// <summary>
/// Finds the recovered VDL: the highest record end such that every record up to it is in every group it belongs to, as far as read quorums know.
/// With one group that is the end of the last whole record of the most complete copy. With more, the records above a position that is known to be durable
/// are walked in log order, each starting where the one before ended, until one is missing from one of its groups.
/// </summary>
/// <remarks>A long record is there where its last part is: a copy's entries are without gaps, so the other parts are before it. Parts whose last one is
/// missing never happened.</remarks>
public static class VdlRecovery
{
    /// <summary>First LSN that a real record can have; a new volume's import lives below (docs/decisions/0003).</summary>
    public const ulong FirstRecord = 0x100_0000;

    /// <summary>Walks the groups' records above <paramref name="known"/>.</summary>
    /// <param name="known">A record end up to which everything is durable (0: nothing known).</param>
    /// <param name="groups">Every group's records from there on, group 0 first; not begun.</param>
    /// <exception cref="SegmentUnavailableException">A copy does not tell all of its log.</exception>
    /// <exception cref="InvalidDataException">The groups' logs contradict each other.</exception>
    public static async Task<RecoveredEnd> WalkAsync(ulong known, IReadOnlyList<GroupWalk> groups)
    {
        await Task.WhenAll(groups.Select(g => g.BeginAsync())).ConfigureAwait(false);
        ulong vdl = known;
        ulong lastStart = groups.Max(g => g.StartOfLast);
        ulong start = StartAfter(known, groups);
        if (known < FirstRecord)
        {
            await Task.WhenAll(groups.Select(SkipImportAsync)).ConfigureAwait(false);

            // The writer sends the first record, to group 0 whatever it touches, only when the whole import is durable.
            if (groups[0].Next is not { } first)
            {
                return RecoveredEnd.Nothing(groups.Count);
            }

            start = first.Start;
        }

        while (RecordAt(start, groups, out ulong foundIn) is { } record && (foundIn & record.GroupMask) == record.GroupMask)
        {
            (vdl, lastStart) = (record.End, record.Start);
            for (ulong rest = foundIn; rest != 0; rest &= rest - 1)
            {
                await groups[BitOperations.TrailingZeroCount(rest)].StepAsync().ConfigureAwait(false);
            }

            start = StartAfter(vdl, groups);
        }

        return new RecoveredEnd(vdl, lastStart, [.. groups.Select(g => g.End)]);
    }

    /// <summary>The import of a major upgrade follows without a gap: it leaves no room for the headers of WAL pages.</summary>
    private static ulong StartAfter(ulong end, IReadOnlyList<GroupWalk> groups)
    {
        ulong record = WalAddress.NextRecordStart(new Lsn(end)).Value;
        return record != end && groups.Any(g => g.Next is { Kind: LogEntryKind.Import } next && next.Start <= record) ? end : record;
    }

    private static async Task SkipImportAsync(GroupWalk group)
    {
        while (group.Next is { Kind: LogEntryKind.Import })
        {
            await group.StepAsync().ConfigureAwait(false);
        }
    }

    /// <summary>The record that starts at a position, and which groups have it; all that is before was walked.</summary>
    private static LogPosition? RecordAt(ulong start, IReadOnlyList<GroupWalk> groups, out ulong foundIn)
    {
        LogPosition? record = null;
        foundIn = 0;
        for (int g = 0; g < groups.Count; g++)
        {
            if (groups[g].Next is not { } next || next.Start > start)
            {
                continue;
            }

            if (next.Start < start || (record is { } other && (other.End, other.GroupMask) != (next.End, next.GroupMask)))
            {
                throw new InvalidDataException(
                    $"group {g} has a record {new Lsn(next.Start)}…{new Lsn(next.End)} of groups {next.GroupMask:X} that the other groups' logs have no place for at {new Lsn(start)}");
            }

            record = next;
            foundIn |= 1UL << g;
        }

        return record;
    }
}

using Redoubt.Protocol.Recovery;

namespace Redoubt.Protocol.Tests;

/// <summary>Recovery of two groups whose logs have the import of a major upgrade.</summary>
public class UpgradeRecoveryTests
{
    private const ulong Page = 0x200_2000, Checkpoint = 0x300_0028, End = Checkpoint + 120;

    [Theory]
    [InlineData(Page - 64)]
    [InlineData(Page - 8)]
    [InlineData(Page)]
    public async Task It_ends_before_the_first_missing_entry_wherever_the_import_meets_a_WAL_page(ulong begin)
    {
        List<LogPosition> log =
        [
            .. Enumerable.Range(0, 40).Select(i =>
                new LogPosition(begin + (ulong)i, begin + (ulong)i + 1, 0, (ulong)(i % 3) + 1, LogEntryKind.Import)),
            new(begin + 40, Checkpoint, 0, 1, LogEntryKind.Import),
            new(Checkpoint, End, 0, 3, LogEntryKind.WalRecord),
        ];
        for (int lacking = 0; lacking < 2; lacking++)
        {
            for (int kept = 0; kept <= log.Count; kept++)
            {
                ulong expected = log.Skip(kept).Where(e => IsIn(e, lacking)).Select(e => e.Start).FirstOrDefault(End);
                GroupWalk[] walks = [.. Enumerable.Range(0, 2).Select(g => Walk(g == lacking ? log.Take(kept) : log, g, begin))];
                Assert.Equal(expected, (await VdlRecovery.WalkAsync(begin, walks)).Vdl);
            }
        }
    }

    private static bool IsIn(LogPosition entry, int group) => (entry.GroupMask & (1UL << group)) != 0;

    private static GroupWalk Walk(IEnumerable<LogPosition> log, int group, ulong begin)
    {
        List<LogPosition> chain = [];
        ulong end = begin;
        foreach (var entry in log.Where(e => IsIn(e, group)))
        {
            chain.Add(entry with { PrevEnd = end });
            end = entry.End;
        }

        return new GroupWalk("a copy", begin, end, chain.ToAsyncEnumerable());
    }
}

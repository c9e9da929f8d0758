using Redoubt.Local.Verify.Pages;
using Redoubt.Postgres;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Local.Verify;

/// <summary>
/// Finds sequences whose page in storage has a <c>log_cnt</c> above 0, which is how release 0.4.0 stored a sequence's new file. A server
/// may have handed out that many values without WAL.
/// </summary>
/// <remarks>A physical import stores such pages too, and loses no value. So this is a warning.</remarks>
internal static class StoredSequenceCheck
{
    private const int Batch = 128;

    public static async Task RunAsync(
        RelationKinds kinds, GroupRouter router, LocalComparison.Fetch fetch, VerifyReport report, CancellationToken cancellation)
    {
        var sequences = kinds.All
            .Where(relation => relation.Value is { Rmgr: RmgrId.Sequence, Logged: true })
            .Select(relation => (Key: new PageKey(relation.Key, Fork.Main, 0), Kind: relation.Value));
        foreach (var group in sequences.GroupBy(sequence => router.GroupOf(sequence.Key)))
        {
            foreach (var batch in group.Chunk(Batch))
            {
                var pages = await fetch(group.Key, [.. batch.Select(sequence => sequence.Key)], cancellation);
                for (int i = 0; i < batch.Length; i++)
                {
                    Check(batch[i].Kind, pages.Page(i).Span, report);
                }
            }
        }
    }

    private static void Check(RelationKind sequence, ReadOnlySpan<byte> stored, VerifyReport report)
    {
        if (SequenceValues.Read(stored) is not { Reserved: > 0 } values)
        {
            return;
        }

        // Unlike setval, nextval cannot take back a value that another session has just got. After a checkpoint it always writes WAL.
        string fix = $"SELECT max(nextval({Quote.Literal(sequence.QualifiedName)})) FROM generate_series(1, {values.Reserved});";
        report.Warning(
            $"sequence {sequence.QualifiedName} in {sequence.Database} is stored at {values.Last}, "
            + $"and up to {values.Reserved} later values may have been handed out without WAL",
            new VerifyReport.Fix(sequence.Database, fix));
    }
}

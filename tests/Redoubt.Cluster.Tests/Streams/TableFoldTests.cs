using System.Text.Json;

namespace Redoubt.Cluster.Tests.Streams;

/// <summary>The checker of the stream's tests finds what it is there for.</summary>
public sealed class TableFoldTests
{
    private static readonly JsonElement[] Table = [JsonElement.Parse("""{"id":-1,"version":4,"tally":1}"""), Row(1, 3)];

    /// <summary>Three transactions, of which the second leaves no trace but its tally.</summary>
    private static readonly JsonElement[] Events =
    [
        Event("r", 0, Row(-1, 1)), Event("r", 0, Row(1, 1)),
        Event("u", 7, Row(1, 2)), Event("u", 7, Row(-1, 2, tally: 1)),
        Event("c", 8, Row(2, 1)), Event("d", 8, Row(2, 1)), Event("u", 8, Row(-1, 3, tally: 2)),
        Event("u", 9, Row(1, 3)), Event("u", 9, Row(-1, 4, tally: 1)),
    ];

    [Fact]
    public void Any_run_of_events_that_is_lost_or_repeated_is_found()
    {
        Fold(Events);
        for (int from = 0; from < Events.Length; from++)
        {
            for (int to = from + 1; to <= Events.Length; to++)
            {
                Assert.Throws<InvalidDataException>(() => Fold([.. Events[..from], .. Events[to..]]));
                Assert.Throws<InvalidDataException>(() => Fold([.. Events[..to], .. Events[from..]]));
            }
        }
    }

    [Fact]
    public void Swapped_transactions_and_a_change_that_was_rolled_back_are_found()
    {
        Assert.Throws<InvalidDataException>(() => Fold([.. Events[..2], .. Events[4..7], .. Events[2..4], .. Events[7..]]));
        Assert.Throws<InvalidDataException>(
            () => Fold([.. Events[..4], Event("c", 8, Row(2, 1, note: Workload.RolledBack)), .. Events[5..]]));
    }

    [Fact]
    public void A_change_that_a_new_snapshot_hides_is_found()
    {
        JsonElement[] snapshot = [Event("t", null, null), Event("r", null, Table[0]), Event("r", null, Table[1])];
        Fold([.. Events, .. snapshot]);
        Assert.Throws<InvalidDataException>(() => Fold([.. Events[..7], .. snapshot]));
    }

    private static void Fold(JsonElement[] events)
    {
        var fold = new TableFold("plain");
        fold.Apply(events);
        fold.AssertEquals(Table);
    }

    private static JsonElement Row(int id, int version, int? tally = null, string? note = null) =>
        JsonSerializer.SerializeToElement(new { id, version, tally, note });

    private static JsonElement Event(string op, int? txId, JsonElement? row) => JsonSerializer.SerializeToElement(
        new { op, before = op == "d" ? row : null, after = op == "d" ? null : row, source = new { txId } });
}

using System.Text;
using Redoubt.WebConsole.Server;

namespace Redoubt.Cli.Tests.WebConsole;

public sealed class ConsoleUndoTests
{
    [Fact]
    public async Task An_undo_that_is_cut_anywhere_shows_whole_rows_and_no_part_of_its_sql()
    {
        string rows = string.Join(',', Enumerable.Range(0, 103).Select(id => $$$"""{"table":"t","wanted":{"sql":"{{{id}}}"}}"""));
        byte[] json = Encoding.UTF8.GetBytes($$"""{"xid":7,"notes":["n"],"rows":[{{rows}}],"conflicts":[],"sql":"BEGIN; COMMIT;"}""");
        for (int most = 0; most <= json.Length; most++)
        {
            int calls = 0;
            using var buffer = new BoundedBuffer(most, () => calls++);
            await buffer.WriteAsync(json.AsMemory(0, 100));
            await buffer.WriteAsync(json.AsMemory(100));
            var excerpt = UndoExcerpt.Of(buffer.ToArray());

            Assert.Equal((most, most < json.Length ? 1 : 0, most == json.Length), (buffer.Length, calls, excerpt.IsWhole));
            Assert.Equal(Math.Min(excerpt.RowCount, 100), excerpt.Rows.Count);
            Assert.Equal(excerpt.IsWhole, excerpt.IsCounted);
            Assert.True(excerpt.Sql is null or "BEGIN; COMMIT;");
            Assert.True(!excerpt.IsWhole || excerpt is { RowCount: 103, Sql: not null, Notes.Count: 1 });
        }
    }

    [Fact]
    public void Counts_that_come_first_hold_for_a_document_that_is_cut()
    {
        byte[] json = Encoding.UTF8.GetBytes(
            """{"rowCount":19999,"conflictCount":12,"conflicts":[{"table":"t","wanted":null,"present":{"id":"1","2024":"2"}},{"ta""");
        var excerpt = UndoExcerpt.Of(json);
        Assert.Equal((19999, 12, true, false), (excerpt.RowCount, excerpt.ConflictCount, excerpt.IsCounted, excerpt.IsWhole));
        Assert.Equal(["id", "2024"], excerpt.Columns["t"]);
        Assert.False(UndoExcerpt.Of(json.AsSpan(0, """{"rowCount":19999,"conflictCount":1""".Length)).IsCounted);
    }
}

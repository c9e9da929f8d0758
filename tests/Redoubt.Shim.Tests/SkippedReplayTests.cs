using System.Globalization;
using Redoubt.Local.Toolchain;

namespace Redoubt.Shim.Tests;

/// <summary>Two standbys replay the same WAL: a stock one with all pages, and one with pgshim that holds a third of a table.</summary>
public sealed class SkippedReplayTests
{
    private const int Page = 8192;

    private const string Before = """
        CREATE TABLE t (id int, v int, pad char(200)) WITH (vacuum_truncate = off);
        INSERT INTO t SELECT i, 0, '' FROM generate_series(1, 6000) i;
        CREATE INDEX t_id ON t (id);
        VACUUM (FREEZE) t;
        DELETE FROM t WHERE id BETWEEN 5001 AND 5500 AND id % 2 = 0
        """;

    // Every way to set or clear a bit of the visibility map. On 19, the scans set some.
    private const string Changes = """
        UPDATE t SET v = 1 WHERE id <= 1000 AND id % 5 = 0;
        DELETE FROM t WHERE id BETWEEN 1001 AND 2000;
        SELECT count(*) FROM (SELECT FROM t WHERE id BETWEEN 2001 AND 2500 FOR UPDATE) l;
        SELECT sum(v) FROM t;
        VACUUM t;
        INSERT INTO t SELECT i, 2, '' FROM generate_series(7001, 7300) i;
        COPY t (id) FROM PROGRAM 'seq 8001 8300';
        VACUUM (FREEZE) t;
        UPDATE t SET v = 3 WHERE id BETWEEN 3001 AND 3500 AND id % 9 = 0;
        DELETE FROM t WHERE id BETWEEN 4001 AND 4200 AND id % 9 = 0;
        SELECT count(*) FROM (SELECT FROM t WHERE id BETWEEN 4501 AND 4700 FOR SHARE) l;
        INSERT INTO t SELECT i, 4, '' FROM generate_series(9001, 9100) i;
        COPY t (id) FROM PROGRAM 'seq 9201 9900';
        SELECT sum(v) FROM t;
        CREATE TABLE frozen (id int); COPY frozen FROM PROGRAM 'seq 3000' (FREEZE)
        """;

    private static readonly string[] Settings = ["full_page_writes=off", "autovacuum=off", "wal_keep_size=1GB"];

    public static TheoryData<int> Majors => Tier.IsQuick ? [18] : [17, 18, 19];

    [Theory]
    [MemberData(nameof(Majors))]
    public async Task Held_pages_and_the_visibility_map_end_as_on_a_stock_standby_and_other_changed_pages_are_marked(int major)
    {
        await using var primary = await TestPostgres.InitializeAsync(major);
        await RunAsync(primary, Before);
        string table = await PathAsync(primary, "t"), index = await PathAsync(primary, "t_id");
        await primary.StopAsync();
        await using var stock = await primary.CopyAsync();
        await using var skipping = await primary.CopyAsync();
        byte[][] original = [Read(primary, table), Read(primary, index)];
        KeepOnly(skipping, table, block => block % 3 == 0);
        KeepOnly(skipping, index, _ => false);

        await RunAsync(primary, Changes);
        string frozen = await PathAsync(primary, "frozen");
        string end = (string)(await primary.QueryAsync("SELECT pg_current_wal_flush_lsn()::text"))!;
        await primary.StopAsync();
        var files = new SharedFiles(skipping.Folder, major);
        await using var storage = new PageServer(files.Socket, primary.Data);
        await ReplayAsync(stock, primary, end, null);
        await ReplayAsync(skipping, primary, end, await files.EnvironmentAsync());

        Assert.Empty(storage.Gets);
        Assert.All([table + "_vm", frozen, frozen + "_vm"], file => Assert.Equal(Read(stock, file), Read(skipping, file)));
        foreach (var (file, before) in original.Zip([table, index], (bytes, file) => (file, bytes)))
        {
            byte[][] expected = [.. Read(stock, file).Chunk(Page)], actual = [.. Read(skipping, file).Chunk(Page)];
            var markOf = files.MarksOf(uint.Parse(Path.GetFileName(file), CultureInfo.InvariantCulture));
            Assert.Equal(expected.Length, actual.Length);
            int marked = 0;
            for (int block = 0; block < expected.Length; block++)
            {
                byte[] page = expected[block];
                if (actual[block].AsSpan().ContainsAnyExcept((byte)0))
                {
                    Assert.Equal(page, actual[block]);
                }
                else if (block * Page >= before.Length || !page.AsSpan().SequenceEqual(before.AsSpan(block * Page, Page)))
                {
                    ulong lsn = ((ulong)BitConverter.ToUInt32(page, 0) << 32) | BitConverter.ToUInt32(page, 4);
                    Assert.True(markOf(block) >= Math.Max(lsn, 1), $"Block {block} of {file} has changed after its mark");
                    marked++;
                }
            }

            Assert.True(marked > 10, $"Only {marked} pages of {file} were skipped");
        }
    }

    private static async Task RunAsync(TestPostgres server, string statements)
    {
        await server.StartAsync(null, Settings);
        foreach (string statement in statements.Split(";\n"))
        {
            await server.QueryAsync(statement);
        }
    }

    private static async Task<string> PathAsync(TestPostgres server, string relation) =>
        (string)(await server.QueryAsync($"SELECT pg_relation_filepath('{relation}')"))!;

    private static byte[] Read(TestPostgres server, string file) => File.ReadAllBytes(Path.Combine(server.Data, file));

    private static void KeepOnly(TestPostgres server, string file, Func<int, bool> isHeld)
    {
        byte[] all = Read(server, file);
        using var handle = File.OpenHandle(Path.Combine(server.Data, file), FileMode.Truncate, FileAccess.Write);
        RandomAccess.SetLength(handle, all.Length);
        server.SparseFiles.Add(file);
        foreach (int block in Enumerable.Range(0, all.Length / Page).Where(isHeld))
        {
            RandomAccess.Write(handle, all.AsSpan(block * Page, Page), block * Page);
        }
    }

    /// <summary>Up to the primary's shutdown checkpoint, at which a standby that stops writes all its pages.</summary>
    private static async Task ReplayAsync(TestPostgres standby, TestPostgres primary, string end, Dictionary<string, string>? environment)
    {
        var copied = await Tool.RunAsync("cp", ["-a", Path.Combine(primary.Data, "pg_wal"), standby.Data]);
        Assert.True(copied.ExitCode == 0, copied.Error);
        await File.WriteAllTextAsync(Path.Combine(standby.Data, "standby.signal"), "");
        File.SetUnixFileMode(Path.Combine(standby.Data, "standby.signal"), (UnixFileMode)0b110_110_110);
        await standby.StartAsync(environment, Settings);
        await Wait.UntilAsync("the replay", async () => await standby.QueryAsync($"SELECT pg_last_wal_replay_lsn() > '{end}'") is true);
        await standby.StopAsync();
    }
}

using Google.Protobuf;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Postgres;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests;

/// <summary>What a start drops when storage lists more files as undecided than are.</summary>
public sealed class DeadTransactionsTests
{
    [Fact]
    public async Task Only_a_transaction_that_provably_died_loses_its_files()
    {
        byte[] file = await File.ReadAllBytesAsync(Path.Combine(await InitDbTemplate.GetAsync(17), "global/pg_control"));
        var control = ControlState.FromControlFile(PgVersion.Pg17, file);
        uint dead = control.OldestXid, committed = dead + 1, prepared = dead + 2, truncated = dead - 1, wrapped = dead + (1U << 30);
        var data = new BootstrapData();
        data.Add([new BootstrapChunk { Control = ByteString.CopyFrom(control.Encode()) }]);
        data.Undecided.AddRange(new[] { dead, committed, prepared, truncated, wrapped }.Select(xid => (FileOf(xid), xid)));
        data.Prepared.Add((prepared, new uint[] { 0, 1663, 5, prepared, 0 }.SelectMany(BitConverter.GetBytes).ToArray()));

        var found = DeadTransactions.Find(data, (_, page) => page[committed / 4] = (byte)(1 << (int)(2 * (committed % 4))));

        Assert.Equal([FileOf(dead)], Assert.Single(found).Made);
    }

    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    public async Task A_file_that_pg_class_names_stays_whichever_transaction_storage_gives_it_to(int major)
    {
        const uint Statistics = 2619, Unnamed = 20_000;
        const string Map = "base/5/pg_filenode.map";
        string template = await InitDbTemplate.GetAsync(major);
        byte[] Read(string path) => File.ReadAllBytes(Path.Combine(template, path));
        var control = ControlState.FromControlFile((PgVersion)major, Read("global/pg_control"));
        byte[] catalog = Read("base/5/1259");
        var data = new BootstrapData { Forks = ForkSizes.Of([new(FileOf(1259), Fork.Main, (uint)(catalog.Length / PageRedo.PageSize))]) };
        data.Add([new BootstrapChunk { Control = ByteString.CopyFrom(control.Encode()) }]);
        data.Databases.Add((5, 1663));
        data.Files.Add((Map, Read(Map)));
        data.Undecided.AddRange([(FileOf(Statistics), control.OldestXid), (FileOf(Unnamed), control.OldestXid)]);

        var found = DeadTransactions.Find(data, (key, pages) =>
            catalog.AsSpan((int)key.Block * PageRedo.PageSize, key.Fork == Fork.Main ? pages.Length : 0).CopyTo(pages));

        Assert.Equal([FileOf(Unnamed)], Assert.Single(found).Made);
    }

    private static RelFileLocator FileOf(uint xid) => new(1663, 5, xid);
}

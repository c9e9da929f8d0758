using System.Globalization;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;
using Redoubt.Processes.PageMaps;

namespace Redoubt.Shim.Tests;

/// <summary>What the shim makes of the agent's replies: "read again", "do not keep", and replies that arrive in pieces.</summary>
public sealed class ReplyTests : IAsyncLifetime
{
    private const int Page = 8192;
    private const uint ReadAgain = 114; // EALREADY
    private const ushort DoNotKeep = 1;
    private const string Table = "base/5/16384";
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-replies-").FullName;
    private readonly byte[] _stored = RandomBytes(seed: 1);
    private readonly byte[] _local = RandomBytes(seed: 2);
    private PageServer _server = null!;
    private PageMap _map = null!;

    private string TablePath => Path.Combine(_folder, Table);

    [Theory]
    [InlineData(0, 4 * Page)]
    [InlineData(100, 3 * Page)]
    public async Task Told_to_read_again_it_takes_what_is_in_the_file_and_asks_only_for_the_rest(int offset, int length)
    {
        FirstReplySaysReadAgain(() =>
        {
            WriteLocal(block: 0);
            WriteLocal(block: 2);
        });
        byte[] expected = [.. _local[..Page], .. _stored[Page..(2 * Page)], .. _local[(2 * Page)..(3 * Page)], .. _stored[(3 * Page)..]];
        Assert.Equal(expected[offset..(offset + length)], await ReadAsync(offset, length));
        Assert.Equal([(1u, 1u), (3u, 1u)], _server.Gets[Table]);
    }

    [Theory]
    [InlineData(0, 4 * Page)]
    [InlineData(100, 50)]
    public async Task Told_to_read_again_it_never_takes_a_hole_for_a_page(int offset, int length)
    {
        FirstReplySaysReadAgain(() => { });
        Assert.Equal(_stored[offset..(offset + length)], await ReadAsync(offset, length));
    }

    [Theory]
    [InlineData(0, Page)]
    [InlineData(100, 50)]
    public async Task A_page_that_is_not_to_be_kept_is_read_and_stays_a_hole(int offset, int length)
    {
        _server.Flags = DoNotKeep;
        Assert.Equal(_stored[offset..(offset + length)], await ReadAsync(offset, length));
        Assert.Equal(PageSum.Absent, _map.SumOf(FileId.Of(Table), 0));
        _server.Flags = 0;
        Assert.Equal(_stored[offset..(offset + length)], await ReadAsync(offset, length));
        Assert.Equal(PageSum.Of(_stored.AsSpan(0, Page)), _map.SumOf(FileId.Of(Table), 0));
    }

    [Fact]
    public async Task A_page_that_is_not_to_be_kept_yields_to_one_that_was_written_meanwhile()
    {
        _server.Flags = DoNotKeep;
        _server.Before = (_, _) => Task.Run(() => WriteLocal(block: 0));
        Assert.Equal(_local[..Page], await ReadAsync(0, Page));
    }

    [Fact]
    public async Task Bytes_that_the_map_does_not_know_are_no_page()
    {
        using (var file = File.OpenHandle(TablePath, FileMode.Open, FileAccess.Write))
        {
            RandomAccess.Write(file, [_local.AsMemory(0, Page), new byte[Page]], 0);
        }

        Assert.Equal(_stored[..(2 * Page)], await ReadAsync(0, 2 * Page));
    }

    [Fact]
    public async Task A_page_is_not_kept_if_one_of_its_chunk_was_dropped_meanwhile()
    {
        _server.Before = (_, _) =>
        {
            using var hold = _map.Enter(FileId.Of(Table), 0);
            hold.Remove();
            return Task.CompletedTask;
        };
        Assert.Equal(_stored[..Page], await ReadAsync(0, Page));
        Assert.Equal(PageSum.Absent, _map.SumOf(FileId.Of(Table), 0));
    }

    [Fact]
    public async Task A_reply_may_be_split_anywhere()
    {
        int[][] splits = [[1, 2, 5, 7, 9], [8], [9], [8 + Page], [8 + Page + 100, 8 + (3 * Page) - 1], [8 + (3 * Page) - 1]];
        for (int i = 0; i < splits.Length; i++)
        {
            _server.PausesAt = splits[i];
            Assert.Equal(_stored[(i * 3 * Page)..((i + 1) * 3 * Page)], await ReadAsync(i * 3 * Page, 3 * Page));
        }

        // A reply that it had misread would have been asked for again.
        Assert.Equal(splits.Length, _server.Gets[Table].Count);
    }

    public async ValueTask InitializeAsync()
    {
        _server = new PageServer(Path.Combine(_folder, "agent.sock"), _folder) { FixedContents = _stored };
        var built = await Tool.RunAsync("cc", ["-o", "pread", Path.Combine(AppContext.BaseDirectory, "pread.c")], _folder);
        Assert.True(built.ExitCode == 0, built.Error);
        Directory.CreateDirectory(Path.GetDirectoryName(TablePath)!);
        _map = PageMap.Create(Path.Combine(_folder, "map"), 0, new OsAccount("me", 0, 0, MustChange: false));

        // Pages of a small relation are always kept.
        using var file = File.OpenHandle(TablePath, FileMode.CreateNew, FileAccess.Write);
        RandomAccess.SetLength(file, 2 << 20);
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _map.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static byte[] RandomBytes(int seed)
    {
        byte[] bytes = new byte[32 * Page];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }

    private void FirstReplySaysReadAgain(Action prefetch)
    {
        int requests = 0;
        _server.Before = (_, _) =>
        {
            _server.FailWith = requests++ == 0 ? ReadAgain : 0;
            return _server.FailWith == 0 ? Task.CompletedTask : Task.Run(prefetch);
        };
    }

    private void WriteLocal(int block)
    {
        using var file = File.OpenHandle(TablePath, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.Write(file, _local.AsSpan(block * Page, Page), block * (long)Page);
        _map.Pin(FileId.Of(Table), block, _local.AsSpan(block * Page, Page));
    }

    private async Task<byte[]> ReadAsync(int offset, int length)
    {
        var run = await Tool.RunAsync(
            Path.Combine(_folder, "pread"),
            [Table, offset.ToString(CultureInfo.InvariantCulture), length.ToString(CultureInfo.InvariantCulture), "out"],
            _folder,
            new Dictionary<string, string>
            {
                ["LD_PRELOAD"] = await PgShim.EnsureAsync(default),
                ["REDOUBT_SHIM_SOCKET"] = _server.SocketPath,
                ["REDOUBT_SHIM_MAP"] = Path.Combine(_folder, "map"),
                ["REDOUBT_SHIM_TIMEOUT_MS"] = "60000",
            });
        Assert.Equal("", run.Error);
        return await File.ReadAllBytesAsync(Path.Combine(_folder, "out"));
    }
}

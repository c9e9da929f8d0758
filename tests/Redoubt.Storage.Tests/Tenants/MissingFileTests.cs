using Redoubt.Control.Status;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Tenants;
using Redoubt.Storage.Tests.Branches;
using Redoubt.Storage.Upgrades;

namespace Redoubt.Storage.Tests.Tenants;

/// <summary>Somebody deletes files of a copy. The tests run the rounds of <see cref="FileWatch"/> themselves.</summary>
public sealed class MissingFileTests
{
    private const string Folder = "folder", Log = "log", Store = "store", Segment = "segment file", Replaced = "replaced";

    [Theory]
    [InlineData(Folder)]
    [InlineData(Log)]
    [InlineData(Replaced)]
    public async Task An_only_copy_acknowledges_nothing_into_a_file_without_a_name_and_stays_open(string lost)
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var root = await TestBranch.RootAsync(volume);
        Lose(volume.DataDir(0), lost);

        await root.SendAsync(0);

        var state = await UntilAsync(volume, 0, SegmentStates.Failed);
        Assert.Contains("was deleted or replaced", state.Message, StringComparison.Ordinal);
        Assert.Equal((root.End, root.End), (state.Scl, root.Writer.Acked(0)));
        Assert.Null(Check(volume, 0));
    }

    [Theory]
    [InlineData(Folder)]
    [InlineData(Log)]
    [InlineData(Replaced)]
    public async Task A_copy_without_a_writer_notices_its_loss_and_is_whole_after_the_next_start(string lost)
    {
        await using var volume = await TestVolume.StartAsync(3);
        await using var root = await TestBranch.RootAsync(volume);
        await root.DisposeAsync();
        Assert.Null(Check(volume, 1));

        Lose(volume.DataDir(1), lost);

        Assert.Contains("was deleted or replaced", Check(volume, 1), StringComparison.Ordinal);
        Assert.Equal(SegmentStates.Failed, (await volume.StateAsync(1)).State);
        await volume.StopAsync(1);
        await volume.StartAsync(1);
        await AssertWholeAsync(root, 1);
    }

    [Theory]
    [InlineData(Store, 3)]
    [InlineData(Store, 1)]
    [InlineData(Segment, 3)]
    public async Task A_page_store_or_a_segment_file_comes_back_without_a_start(string lost, int copies)
    {
        await using var volume = await TestVolume.StartAsync(copies);
        await using var root = await TestBranch.RootAsync(volume);
        await root.AssertPagesAsync(0);

        Lose(volume.DataDir(0), lost);

        await Wait.UntilAsync("the file", () => Check(volume, 0) is null && Has(volume.DataDir(0), lost));
        await root.WriteAsync(1);
        await AssertWholeAsync(root, 0);
    }

    [Fact]
    public async Task A_table_file_of_the_page_store_is_missed_and_made_again()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var root = await TestBranch.RootAsync(volume);
        await root.AssertPagesAsync(0);
        var slot = volume.Server(0).Host.Segments[0].Store;
        string folder;
        using (var lease = slot.Acquire())
        {
            lease.Store.Flush();
            folder = lease.Store.Folder;
        }

        Assert.Null(slot.FindMissingFile());

        Array.ForEach(Directory.GetFiles(folder, "*.sst"), File.Delete);

        Assert.EndsWith(".sst", slot.FindMissingFile(), StringComparison.Ordinal);
        Assert.Null(Check(volume, 0));
        await root.WriteAsync(1);
        await AssertWholeAsync(root, 0);
        Assert.Null(slot.FindMissingFile());
    }

    [Fact]
    public async Task A_copy_whose_log_was_deleted_while_it_was_stopped_counts_only_when_it_has_that_WAL_again()
    {
        await using var volume = await TestVolume.StartAsync(3);
        await using var root = await TestBranch.RootAsync(volume);
        await root.OpenAsync(0, 1);
        await volume.StopAsync(2);
        await root.WriteAsync(0);
        await root.DisposeAsync();
        await Task.WhenAll(volume.StopAsync(0), volume.StopAsync(1));

        Lose(volume.DataDir(1), Log);

        // These two are a quorum that has never heard of the last commit.
        await Task.WhenAll(volume.LaunchAsync(1), volume.LaunchAsync(2));
        var state = await Wait.ForAsync("its disk to be checked", () => volume.StateAsync(1), s => !s.Unchecked);
        Assert.False(state.Joined);
        await volume.StartAsync(0);
        await AssertWholeAsync(root, 1);
    }

    [Theory]
    [InlineData(Folder, true)]
    [InlineData(Log, true)]
    [InlineData(Replaced, true)]
    [InlineData(Store, true)]
    [InlineData(Folder, false)]
    [InlineData(Log, false)]
    [InlineData(Store, false)]
    public async Task A_branch_gets_its_files_back_while_its_root_goes_on(string lost, bool isOpen)
    {
        await using var volume = await TestVolume.StartAsync(3, change: options => isOpen ? options : BranchHostingTests.Brief(options));
        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("a");
        await branch.OpenAsync();
        await branch.WriteAsync(1, 4);
        await branch.AssertPagesAsync(1);
        await branch.DisposeAsync();
        await (isOpen ? Task.CompletedTask : branch.UntilClosedAsync());
        var before = volume.Server(1).Host.Branches.Open.Find(branch.Id);

        Lose(branch.Folder(1), lost);

        var branches = volume.Server(1).Host.Branches;
        await Wait.UntilAsync("the branch to be whole", () =>
        {
            Assert.Null(Check(volume, 1));
            volume.WakeIssuer();
            return Has(branch.Folder(1), lost) && branches.Report is { Incomplete: 0 }
                && (lost != Replaced || branches.Open.Find(branch.Id) != before);
        });
        await branch.AssertPagesAsync(1);
        await root.WriteAsync(0);
        await root.AssertPagesAsync(1);
    }

    [Fact]
    public void The_stored_promise_of_format_1_is_read()
    {
        string data = Path.Combine(ReleaseFixture.Releases, "promise-format-1");
        Assert.Null(FormatCheck.FindUnknown([data]));
        Assert.Equal(new LogMark(21964592, 1), SegmentFile.Read(RealDisk.Instance, Path.Combine(data, "group-0"))!.Promised);
    }

    private static string? Check(TestVolume volume, int copy) =>
        new FileWatch(volume.Server(copy).Node, volume.Server(copy).Tenants).Check();

    private static Task<SegmentState> UntilAsync(TestVolume volume, int copy, string state) =>
        Wait.ForAsync($"storage-{copy} to be {state}", () => volume.StateAsync(copy), s => s.State == state, s => s.Message);

    private static async Task AssertWholeAsync(TestBranch root, int copy)
    {
        Assert.True((await UntilAsync(root.Volume, copy, SegmentStates.Complete)).Joined);
        await root.AssertPagesAsync(copy);
    }

    /// <summary>Each part goes by one rename, because the copy may be writing into it.</summary>
    private static void Lose(string folder, string what)
    {
        string group = Path.Combine(folder, "group-0"), aside = Path.Combine(folder, "aside");
        switch (what)
        {
            case Folder:
                Directory.Move(group, aside);
                break;
            case Log:
                Array.ForEach(Directory.GetFiles(Path.Combine(group, SegmentFile.LogFolder), "*.log"), File.Delete);
                break;
            case Store:
                Directory.Move(Directory.GetDirectories(group, "pages-*").Single(), aside);
                break;
            case Segment:
                File.Delete(Path.Combine(group, SegmentFile.FileName));
                break;
            default:
                Directory.Move(group, aside);
                foreach (string file in Directory.GetFiles(aside, "*", SearchOption.AllDirectories))
                {
                    string copy = Path.Combine(group, Path.GetRelativePath(aside, file));
                    Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
                    using var source = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
                    using var target = File.Create(copy);
                    source.CopyTo(target);
                }

                break;
        }
    }

    private static bool Has(string folder, string what)
    {
        string group = Path.Combine(folder, "group-0");
        try
        {
            return File.Exists(Path.Combine(group, SegmentFile.FileName)) && !FileCheck.IsIncomplete(group, hasWal: what == Log);
        }
        catch (DirectoryNotFoundException)
        {
            return false;
        }
    }
}

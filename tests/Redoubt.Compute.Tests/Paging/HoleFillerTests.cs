using Microsoft.Win32.SafeHandles;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Pages;
using Redoubt.Processes;
using Redoubt.Processes.PageMaps;
using Redoubt.Protocol;
using Redoubt.Wal;
using static Redoubt.Compute.Tests.Paging.PagePath;

namespace Redoubt.Compute.Tests.Paging;

/// <summary>Which prefetched pages go into their file, after what has happened while they were on their way.</summary>
public sealed class HoleFillerTests : IDisposable
{
    private readonly PagePath _path = new(groups: 3);
    private readonly HoleFiller _filler;
    private readonly SafeFileHandle _file;

    public HoleFillerTests()
    {
        _filler = new HoleFiller(_path.Files, _path.Fetcher);
        _file = File.OpenHandle(_path.TableFile, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
    }

    [Fact]
    public void Each_hole_gets_its_own_page_from_its_own_group_and_takes_room()
    {
        int[] blocks = [.. Enumerable.Range(0, Blocks).Where(block => block % 23 < 2)];
        long room = _path.Files.Page.Room;
        Assert.Equal(blocks.Length, _filler.Fill([.. blocks.Select(block => Key(block))]));
        AssertStored(blocks);
        Assert.Equal(room - (blocks.Length * Size), _path.Files.Page.Room);
        Assert.All(_path.Requests, keys => Assert.Single(keys.Select(key => _path.Fetcher.Router.GroupOf(key)).Distinct()));

        Assert.Equal(Blocks - blocks.Length, Fill(Key(0), Blocks + 100));
        AssertStored(Enumerable.Range(0, Blocks));
        Assert.Equal(Blocks, _path.Requests.Sum(keys => keys.Length));
    }

    [Fact]
    public void A_page_that_was_written_meanwhile_stays_even_if_it_is_all_zeros()
    {
        Meanwhile(() => _path.Write(2, [.. new byte[Size], .. Stored(Key(999))]));
        Assert.Equal(4, Fill(Key(0), 6));
        Assert.Equal(
            [Stored(Key(0)), Stored(Key(1)), new byte[Size], Stored(Key(999)), Stored(Key(4)), Stored(Key(5))],
            Enumerable.Range(0, 6).Select(_path.Local));
    }

    [Fact]
    public void No_page_goes_into_a_chunk_in_which_one_was_dropped_meanwhile()
    {
        Meanwhile(() => _path.Drop(20));
        Fill(Key(0), 48);
        AssertStored(Enumerable.Range(0, 48).Where(block => block / PageMap.ChunkPages != 1));
    }

    [Fact]
    public void A_dropped_page_is_not_read_before_its_LSN()
    {
        _path.Drop(1, lsn: ulong.MaxValue);
        Assert.Throws<PageUnavailableException>(() => Fill(Key(1), 1));
        Assert.Empty(_path.Requests);
    }

    [Fact]
    public void Nothing_is_asked_for_while_the_disk_has_a_backlog()
    {
        _path.Files.Page.SetDirtyLimits(most: 1, mostForced: 1);
        Assert.Equal(PageStream.MaxPages, Fill(Key(0), 200));
        Assert.Equal(PageStream.MaxPages, _path.Requests.Sum(keys => keys.Length));
        Assert.Equal(PageStream.MaxPages * Size, _path.Files.Map.Dirty);
    }

    [Fact]
    public void A_page_whose_mark_has_changed_meanwhile_is_left_out()
    {
        var marks = new Marks();
        _path.Files.Marks = marks;
        Meanwhile(() => marks.Changed = Key(1));
        Assert.Equal(2, Fill(Key(0), 3));
        AssertStored([0, 2]);
        Assert.Equal(1, Fill(Key(0), 3));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public void A_file_that_was_truncated_meanwhile_does_not_grow(int blocks)
    {
        Meanwhile(() => Resize(blocks * Size));
        Assert.Equal(blocks, Fill(Key(0), 10));
        Assert.Equal(blocks * Size, RandomAccess.GetLength(_file));
        AssertStored(Enumerable.Range(0, blocks));
    }

    [Fact]
    public void A_new_file_of_the_same_name_gets_no_page_of_the_dropped_one()
    {
        Meanwhile(() =>
        {
            File.Delete(_path.TableFile);
            _path.Files.Map.Forget(TableName);
            NativeFile.CreateSparse(_path.TableFile, Blocks * Size, Me);
            _path.Files.Map.SetLength(TableName, Blocks * Size);
        });
        Fill(Key(0), 10);
        AssertStored([]);
    }

    [Fact]
    public void A_page_that_would_need_its_remembered_all_visible_flag_is_left_out()
    {
        _path.Drop(1, isVisible: true);
        Assert.Equal(2, Fill(Key(0), 3));
        AssertStored([0, 2]);
    }

    [Fact]
    public void Nothing_is_written_or_asked_for_after_the_cache_is_closed()
    {
        Meanwhile(_path.Files.Close);
        Assert.Equal(0, Fill(Key(0), 200));
        Assert.Single(_path.Requests);
        AssertStored([]);
    }

    [Fact]
    public void Nothing_is_written_or_asked_for_after_the_room_has_gone()
    {
        Meanwhile(() => _path.Files.Page.AddRoom(-_path.Files.Page.Room));
        Assert.Equal(0, Fill(Key(0), 200));
        Assert.Single(_path.Requests);
        AssertStored([]);
    }

    [Fact]
    public void Pages_that_storage_refuses_stay_holes()
    {
        _path.Serves = _ => false;
        Assert.Throws<PageUnavailableException>(() => Fill(Key(0), 10));
        AssertStored([]);
    }

    [Fact]
    public void A_run_goes_on_in_the_next_segment_file_and_leaves_other_forks_alone()
    {
        Resize(RelPath.SegmentBlocks * (long)Size);
        NativeFile.CreateSparse(_path.TableFile + ".1", Size, Me);
        Assert.Equal(0, Fill(Key(0) with { Fork = Fork.VisibilityMap }, 2));
        Assert.Equal(2, Fill(Key(RelPath.SegmentBlocks - 1), 3));
        Assert.Equal(Stored(Key(RelPath.SegmentBlocks - 1)), _path.Local((int)RelPath.SegmentBlocks - 1));
        Assert.Equal(Stored(Key(RelPath.SegmentBlocks)), File.ReadAllBytes(_path.TableFile + ".1"));
    }

    public void Dispose()
    {
        _file.Dispose();
        _filler.Dispose();
        _path.Dispose();
    }

    private void Resize(long length)
    {
        RandomAccess.SetLength(_file, length);
        _path.Files.Map.SetLength(TableName, length);
    }

    private void Meanwhile(Action change) => _path.Serves = _ =>
    {
        change();
        return true;
    };

    private void AssertStored(IEnumerable<int> blocks)
    {
        var local = _path.LocalBlocks();
        Assert.Equal(blocks, local);
        Assert.All(local, block => Assert.True(_path.Local(block).AsSpan().SequenceEqual(Stored(Key(block)))));
    }

    private sealed class Marks : IPageMarks
    {
        public PageKey? Changed { get; set; }

        public ulong MarkOf(in PageKey key) => key == Changed ? 2UL : 1UL;
    }

    private int Fill(PageKey first, int count) =>
        _filler.Fill([.. Enumerable.Range(0, count).Select(i => first with { Block = first.Block + (uint)i })]);
}

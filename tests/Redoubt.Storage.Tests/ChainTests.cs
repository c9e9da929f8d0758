using Redoubt.Storage.Chain;

namespace Redoubt.Storage.Tests;

public sealed class ChainTests
{
    private static readonly TruncationHistory First = new([new TruncationPoint(1, 0, 0)]);
    private static readonly TruncationHistory CutAt250 = new([new TruncationPoint(1, 0, 0), new TruncationPoint(2, 250, 250)]);
    private readonly Dictionary<int, EntryMark[]> _frames = [];
    private readonly HashSet<int> _unreadable = [];

    [Fact]
    public void A_cut_through_a_frame_that_cannot_be_read_ends_the_chain_before_it()
    {
        var chain = Chain();
        _unreadable.Add(1);
        chain.Rewrite(CutAt250);
        Assert.Equal(200UL, chain.Scl);
        Assert.Equal(200UL, chain.RecordEnd);
        Assert.Single(chain.Runs);
        Assert.Equal(ChainOffer.Extended, chain.Offer(1, 200, Frame(9, 250), At(9)));
    }

    [Fact]
    public void A_cut_that_fails_in_its_middle_changes_nothing()
    {
        var chain = Chain(throws: true);
        _unreadable.Add(1);
        Assert.Throws<InvalidOperationException>(() => chain.Rewrite(CutAt250));
        Assert.Equal((400UL, 400UL, 2), (chain.Scl, chain.RecordEnd, chain.Runs.Count));
        Assert.Same(First, chain.History);
        _unreadable.Clear();
        chain.Rewrite(CutAt250);
        Assert.Equal(250UL, chain.Scl);
    }

    [Fact]
    public void A_cut_of_what_waits_in_a_frame_that_cannot_be_read_forgets_it()
    {
        var chain = Chain();
        chain.Offer(1, 600, Frame(5, 700, 800), At(5));
        var history = new TruncationHistory([new TruncationPoint(1, 0, 0), new TruncationPoint(2, 750, 750)]);
        _unreadable.Add(5);
        chain.Rewrite(history);
        Assert.Equal((400UL, 0, 400UL), (chain.Scl, chain.WaitingCount, chain.DurableEnd));
    }

    [Fact]
    public void A_frame_beyond_a_gap_that_cannot_be_read_when_the_gap_is_filled_does_not_count()
    {
        var chain = Chain();
        chain.Offer(1, 500, Frame(5, 600, 700), At(5));
        _unreadable.Add(5);
        chain.Offer(1, 400, Frame(6, 600), At(6));
        Assert.Equal((600UL, 0), (chain.Scl, chain.WaitingCount));
    }

    [Fact]
    public void The_front_of_the_chain_goes_by_files_even_where_a_repair_put_frames_of_it_into_a_later_file()
    {
        var chain = new SegmentChain(at => _frames[at.Offset]);
        chain.Reset(0, 0, First);
        chain.Offer(1, 0, Frame(0, 100), new LogAddress(1, 0, 100));
        chain.Offer(1, 100, Frame(1, 200), new LogAddress(3, 1, 100));
        chain.Offer(1, 200, Frame(2, 300), new LogAddress(2, 2, 100));
        chain.Offer(1, 300, Frame(3, 400), new LogAddress(3, 3, 100));
        Assert.Equal(100UL, chain.TrimPoint(1)?.To);
        Assert.Null(chain.TrimPoint(2)); // what lies in file 2 comes after what lies in file 3
        Assert.Equal(400UL, chain.TrimPoint(3)?.To);
        Assert.True(chain.HasRunsUpTo(2));
        chain.Trim(3);
        Assert.Equal((400UL, 0), (chain.Base, chain.Runs.Count));
        Assert.False(chain.HasRunsUpTo(3));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Files_go_although_each_ends_inside_a_record(bool shareFrames)
    {
        // Each file has the second part of one record, and the first part of the next.
        var frames = new List<(ulong From, LogAddress At)>();
        for (ulong file = 1, end = 0; file <= 4; file++)
        {
            EntryMark[] marks = [new((file * 100) - 99, file * 100), new((file * 100) + 1, (file * 100) + 50, EndsRecord: false)];
            foreach (var frame in marks.Chunk(shareFrames ? 2 : 1))
            {
                _frames[frames.Count] = frame;
                frames.Add((end, new LogAddress(file, frames.Count, 100)));
                end = frame[^1].End;
            }
        }

        var chain = Open(0, 0, firstFile: 1);
        Assert.Null(chain.TrimPoint(4));
        Assert.Equal(new ChainEnd(300, 201, 300), chain.TrimPoint(2));
        chain.Trim(2);
        Assert.Equal((300UL, 300UL, 450UL, false), (chain.Base, chain.Runs[0].From, chain.Scl, chain.HasRunsUpTo(2)));
        Assert.Equal(Open(chain.Base, chain.BaseStart, firstFile: 3).Runs, chain.Runs);
        Assert.Equal(400UL, chain.TrimPoint(3)?.To);

        SegmentChain Open(ulong baseEnd, ulong baseStart, ulong firstFile)
        {
            var opened = new SegmentChain(at => _frames[at.Offset]);
            opened.Reset(baseEnd, baseStart, First);
            frames.FindAll(f => f.At.File >= firstFile).ForEach(f => opened.Offer(1, f.From, _frames[f.At.Offset], f.At));
            return opened;
        }
    }

    [Fact]
    public void What_counts_because_pages_were_copied_may_have_been_acknowledged()
    {
        var core = new SegmentCore(at => _frames[at.Offset]);
        core.Adopt(core.Epochs.Truncate(new TruncationPoint(1, 0, 0), []));
        core.OfferFromWriter(1, 1, 500, Frame(0, 600), At(0));
        Assert.Equal(0UL, core.Promised);
        core.Rebase(500);
        Assert.Equal((600UL, 600UL), (core.Chain.Scl, core.Promised));
        core.Chain.Damage(At(0));
        Assert.True(core.LacksLog);
    }

    private SegmentChain Chain(bool throws = false)
    {
        var chain = new SegmentChain(at => !_unreadable.Contains(at.Offset) ? _frames[at.Offset] : throws ? throw new InvalidOperationException("the disk") : null);
        chain.Reset(0, 0, First);
        chain.Offer(1, 0, Frame(0, 100, 200), At(0));
        chain.Offer(1, 200, Frame(1, 250, 300, 400), At(1));
        return chain;
    }

    private EntryMark[] Frame(int number, params ulong[] ends) => _frames[number] = [.. ends.Select(e => new EntryMark(e - 8, e))];

    private static LogAddress At(int number) => new(1, number, 100);
}

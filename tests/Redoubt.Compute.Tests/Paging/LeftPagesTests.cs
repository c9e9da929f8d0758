using Redoubt.Compute.Cache;
using Redoubt.Processes;
using Redoubt.Wal;
using static Redoubt.Compute.Tests.Paging.PagePath;

namespace Redoubt.Compute.Tests.Paging;

/// <summary>Pages that a crash has left, when a prefetch and a read want the same ones.</summary>
public sealed class LeftPagesTests : IDisposable
{
    private const int Pages = 2_000;
    private const int Threads = 3;
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-left-").FullName;

    [Fact]
    public async Task Of_threads_that_take_a_page_at_once_one_gets_all_of_it_and_the_others_nothing()
    {
        byte[] whole = [.. new byte[24], .. Enumerable.Repeat((byte)7, Size - 24)];
        NativeFile.CreateZeroed(Path.Combine(_folder, "changed"), ChangedPages.LengthFor(128 << 20), Me);
        using var changed = new ChangedPages(Path.Combine(_folder, "changed"), epoch: 1);
        var facts = new LogFacts(ControlState.Blank(PgVersion.Pg17), [(Key(0).Rel, Fork.Main)]);
        var crashed = Crashed(_folder, Enumerable.Repeat(whole, Pages));
        using var left = new LeftPages([crashed], PgVersion.Pg17, changed, facts);
        int[] taken = new int[Pages];
        int torn = 0;
        using var together = new Barrier(Threads);
        await Task.WhenAll(Enumerable.Range(0, Threads).Select(_ => Task.Factory.StartNew(TakeAll, TaskCreationOptions.LongRunning)));
        Assert.Equal(0, torn);
        Assert.Equal([1], taken.Distinct());

        void TakeAll()
        {
            byte[] page = new byte[Size];
            for (int block = 0; block < Pages; block++)
            {
                if (block % 50 == 0)
                {
                    together.SignalAndWait(TimeSpan.FromMinutes(1));
                }

                if (left.TryTake(Key(block), page))
                {
                    Interlocked.Increment(ref taken[block]);
                    Interlocked.Add(ref torn, page.AsSpan().SequenceEqual(whole) ? 0 : 1);
                }
            }
        }
    }

    [Fact]
    public void A_sequence_is_not_taken_because_it_may_have_handed_out_values_since()
    {
        byte[] sequence = new byte[Size];
        sequence[4] = 100; // its LSN
        BitConverter.GetBytes((ushort)(Size - 8)).CopyTo(sequence, 16);
        byte[] other = [.. sequence];
        BitConverter.GetBytes(0x1717).CopyTo(sequence, Size - 8);

        NativeFile.CreateZeroed(Path.Combine(_folder, "changed"), ChangedPages.LengthFor(128 << 20), Me);
        using var changed = new ChangedPages(Path.Combine(_folder, "changed"), epoch: 1);
        var facts = new LogFacts(ControlState.Blank(PgVersion.Pg17), [(Key(0).Rel, Fork.Main)]);
        var crashed = Crashed(_folder, [sequence, other], written: 50);
        using var left = new LeftPages([crashed], PgVersion.Pg17, changed, facts);
        Assert.False(left.TryTake(Key(0), new byte[Size]));
        Assert.True(left.TryTake(Key(1), new byte[Size]));
    }

    [Fact]
    public void A_page_that_was_torn_or_that_the_map_did_not_have_is_not_taken()
    {
        byte[] page = [.. new byte[24], .. Enumerable.Repeat((byte)7, Size - 24)];
        var crashed = Crashed(_folder, [page, page]);
        byte[] torn = [.. page[..^1], 8];
        File.WriteAllBytes(Path.Combine(_folder, TableName), [.. page, .. torn, .. page]);

        NativeFile.CreateZeroed(Path.Combine(_folder, "changed"), ChangedPages.LengthFor(128 << 20), Me);
        using var changed = new ChangedPages(Path.Combine(_folder, "changed"), epoch: 1);
        var facts = new LogFacts(ControlState.Blank(PgVersion.Pg17), [(Key(0).Rel, Fork.Main)]);
        using var left = new LeftPages([crashed], PgVersion.Pg17, changed, facts);
        Assert.Equal([true, false, false], Enumerable.Range(0, 3).Select(block => left.TryTake(Key(block), new byte[Size])));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}

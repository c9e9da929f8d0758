using Redoubt.Storage.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Archiving;

public sealed class ChangeMarksTests
{
    private const ulong Since = 100;

    [Theory]
    [InlineData(16, false)]
    [InlineData(100_000, true)]
    public void Marks_are_bounded_and_never_say_too_little(int most, bool isExact)
    {
        var (marks, random) = (new ChangeMarks(Since, most), new Random(most));
        KeyRange[] stripes = [.. Enumerable.Range(0, 400).Select(i => KeyRange.From(Key(i), 128))];
        ulong[] changed = [.. stripes.Select(_ => Since)];
        for (ulong lsn = Since + 1; lsn < 1000; lsn++)
        {
            int stripe = random.Next(stripes.Length), count = random.Next(10) == 0 ? 10 - (stripe % 10) : 0;
            var key = Key(stripe);
            if (count > 0)
            {
                marks.MarkCut(key.Rel, new PageCut((byte)Fork.Main, key.Block + 5, lsn));
            }
            else
            {
                marks.MarkPage(key with { Block = key.Block + (uint)random.Next(128) }, lsn);
            }

            changed.AsSpan(stripe, Math.Max(1, count)).Fill(lsn);
            Assert.InRange(marks.Count, 1, most);
            ulong[] said = marks.LastChanges(stripes);
            Assert.True(isExact ? said.SequenceEqual(changed) : said.Zip(changed).All(p => p.First >= p.Second));
        }
    }

    [Fact]
    public void A_long_load_does_not_mark_what_was_loaded_before()
    {
        var marks = new ChangeMarks(Since, most: 16);
        for (int stripe = 0; stripe < 1000; stripe++)
        {
            marks.MarkPage(Key(stripe), Since + (ulong)stripe);
        }

        Assert.Equal([Since + 995, Since + 999], marks.LastChanges([new(Key(0), Key(996)), new(Key(996), Key(1000))]));
    }

    [Fact]
    public void The_last_stripe_of_a_fork_is_marked()
    {
        var (marks, last) = (new ChangeMarks(Since), Key(0) with { Block = uint.MaxValue - 1 });
        marks.MarkPage(last, 200);
        Assert.Equal([200UL], marks.LastChanges([KeyRange.From(last, 1)]));
    }

    /// <summary>Relations have ten stripes each.</summary>
    private static PageKey Key(int stripe) => new(new(1663, 5, 100 + ((uint)stripe / 10)), Fork.Main, (uint)stripe % 10 * 128);
}

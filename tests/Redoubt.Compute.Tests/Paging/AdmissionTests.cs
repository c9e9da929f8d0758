using Redoubt.Compute.Cache;
using Redoubt.Wal;
using static Redoubt.Compute.Tests.Paging.PagePath;

namespace Redoubt.Compute.Tests.Paging;

/// <summary>Which missed pages enter the cache.</summary>
public sealed class AdmissionTests
{
    private const int CachePages = 16_384;
    private readonly Admission _full = new(CachePages * (long)Size, () => false);

    [Fact]
    public void Every_page_enters_while_there_is_spare_room() => Assert.Equal(100, Admitted(new Admission(1 << 30, () => true), 0, 100));

    [Fact]
    public void A_page_enters_a_full_cache_at_its_second_miss()
    {
        Assert.Equal((false, true), (_full.Admits(Key(7)), _full.Admits(Key(7))));
        Assert.False(_full.Admits(Key(7) with { Rel = new RelFileLocator(1663, 6, 16384) }));
    }

    [Fact]
    public void Pages_of_maps_and_of_the_commit_log_enter_at_once()
    {
        Assert.True(_full.Admits(Key(0) with { Fork = Fork.VisibilityMap }));
        Assert.True(_full.Admits(PageKey.Slru(Fork.SlruXact, 0)));
    }

    [Fact]
    public void A_working_set_enters_but_pages_that_return_after_many_caches_worth_do_not()
    {
        Assert.InRange(Admitted(_full, 0, 500), 0, 1);
        Assert.InRange(Admitted(_full, 0, 500), 400, 500);
        Assert.InRange(Admitted(_full, 1000, 4 * CachePages), 0, 20);
        Assert.InRange(Admitted(_full, 0, 500), 0, 1);
    }

    private static int Admitted(Admission admission, int first, int count) =>
        Enumerable.Range(first, count).Count(block => admission.Admits(Key(block)));
}

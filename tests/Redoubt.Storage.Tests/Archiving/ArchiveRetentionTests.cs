using Redoubt.Archive;

namespace Redoubt.Storage.Tests.Archiving;

public sealed class ArchiveRetentionTests
{
    private static readonly TimeSpan Grace = TimeSpan.FromDays(1);
    private static readonly TimeSpan MostOfADay = TimeSpan.FromHours(20);
    private readonly SkippedTime _time = new();
    private Func<IReadOnlyList<ulong>> _pinned = () => [];

    [Fact]
    public async Task A_reader_with_read_only_credentials_has_a_day()
    {
        using var store = await ListedArchive.CreateAsync();
        store.IsReadOnly = true;
        var warnings = new List<string>();
        await new ArchiveLease(store.Archive, _time) { Warn = warnings.Add }.RenewAsync(1000);
        Assert.Contains("cannot be renewed (403)", Assert.Single(warnings), StringComparison.Ordinal);
        store.IsReadOnly = false;

        Assert.Equal(0, await TrimAsync(store, TimeSpan.Zero));
        Assert.Equal([3000UL], await new RestorePlanner(store.Archive).CompleteBasesAsync(default));
        Assert.Equal(0, await TrimAsync(store, MostOfADay));

        // Of each group two manifests, their packs, and four pieces of log.
        Assert.Equal(16, await TrimAsync(store, MostOfADay));
        Assert.True((await new ArchiveAudit(store.Archive).RunAsync(null, 0, default)).IsHealthy);
    }

    [Fact]
    public async Task A_lease_holds_its_base_and_log_until_it_expires()
    {
        using var store = await ListedArchive.CreateAsync();
        var lease = new ArchiveLease(store.Archive, _time);
        long deleted = 0;
        for (int i = 0; i < 5; i++)
        {
            await lease.RenewAsync(2700);
            deleted += await TrimAsync(store, MostOfADay);
        }

        Assert.Equal(8, deleted);
        Assert.Single(await store.Archive.ListAsync("lease/", default).ToListAsync());
        Assert.True(await new ArchiveAudit(store.Archive).IsWholeAsync(2000, 2, default));
        Assert.Equal(4000UL, (await LogChain.FollowAsync(store.Archive, 1, 2000, default).LastAsync()).To);

        Assert.Equal(8, await TrimAsync(store, MostOfADay));
        Assert.Null(await store.Archive.FindAsync("lease/", default));

        Assert.Null(lease.Problem);
        await lease.RenewAsync(2700);
        Assert.Contains("holds nothing", lease.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_lease_holds_although_its_holders_clock_is_days_behind()
    {
        using var store = await ListedArchive.CreateAsync();
        store.Time = _time;
        await TrimAsync(store, TimeSpan.Zero);
        _time.Skip(5 * Grace);
        await new ArchiveLease(store.Archive, TimeProvider.System).RenewAsync(1000);
        Assert.Equal(0, await TrimAsync(store, MostOfADay));
        Assert.Equal(16, await TrimAsync(store, MostOfADay));
    }

    [Fact]
    public async Task A_pin_keeps_its_base_from_being_retired_until_it_is_gone()
    {
        using var store = await ListedArchive.CreateAsync();

        // The first one is older than the archive, and has nothing to hold.
        _pinned = () => [500, 2700];
        await TrimAsync(store, TimeSpan.Zero);
        Assert.Equal(8, await TrimAsync(store, 100 * Grace));
        Assert.Equal([2000UL, 3000UL], await new RestorePlanner(store.Archive).CompleteBasesAsync(default));

        _pinned = () => [500];
        await TrimAsync(store, TimeSpan.Zero);
        Assert.Equal(8, await TrimAsync(store, 2 * Grace));
    }

    [Fact]
    public async Task A_pin_holds_a_base_that_was_retired_before_and_unknown_pins_hold_everything()
    {
        using var store = await ListedArchive.CreateAsync();
        await TrimAsync(store, TimeSpan.Zero);
        _pinned = () => throw new TimeoutException();
        await Assert.ThrowsAsync<TimeoutException>(() => TrimAsync(store, 100 * Grace));

        _pinned = () => [1000];
        Assert.Equal(0, await TrimAsync(store, 100 * Grace));
        Assert.True(await new ArchiveAudit(store.Archive).IsWholeAsync(1000, 2, default));
        _pinned = () => [];
        Assert.Equal(16, await TrimAsync(store, TimeSpan.Zero));
    }

    [Fact]
    public async Task A_late_writer_does_not_bring_a_deleted_base_back()
    {
        using var store = await ListedArchive.CreateAsync();
        await TrimAsync(store, TimeSpan.Zero);
        await TrimAsync(store, 2 * Grace);
        await store.Archive.PutBaseAsync(ListedArchive.Manifest(2000, 0), default);
        await store.Archive.PutBaseAsync(ListedArchive.Manifest(2000, 1), default);
        Assert.Equal([3000UL], await new RestorePlanner(store.Archive).CompleteBasesAsync(default));
        Assert.Equal(2, await TrimAsync(store, TimeSpan.Zero));
    }

    [Fact]
    public async Task The_base_before_one_that_has_lost_an_object_is_kept()
    {
        using var store = await ListedArchive.CreateAsync();
        await store.Archive.DeleteAsync(VolumeArchive.PartFolder(1) + "3000", default);
        await TrimAsync(store, TimeSpan.Zero);
        Assert.Equal(8, await TrimAsync(store, 2 * Grace));
        var end = await new RestorePlanner(store.Archive).EndAsync(default);
        Assert.Equal((2000UL, 4000UL), (end.Base.At, end.At));
    }

    private async Task<long> TrimAsync(ListedArchive store, TimeSpan later)
    {
        _time.Skip(later);
        var retention = new ArchiveRetention(store.Archive) { Grace = Grace, Time = _time, Pinned = _ => Task.FromResult(_pinned()) };
        var now = _time.GetUtcNow();
        return (await retention.TrimAsync(0, now, now, default)).Objects + (await retention.TrimAsync(1, now, now, default)).Objects;
    }
}

using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using static Redoubt.Storage.Tests.Branches.Catalog.CatalogVolume;

namespace Redoubt.Storage.Tests.Branches.Catalog;

public sealed class DeleteBranchTests
{
    [Fact]
    public async Task A_deleted_branch_frees_its_name_at_once_and_its_pins_in_all_groups()
    {
        await using var cluster = await StartAsync(3, groups: 2);
        var request = cluster.Request("dev");
        var made = await cluster.CreateAsync(request);
        Assert.True((await cluster.DeleteAsync(made.Volume, copy: 1)).Hidden);
        Assert.Empty(await cluster.ListAsync(2));
        await RefusedAsync(Refusal.Contradiction, "a new volume id", () => cluster.CreateAsync(request));
        var next = await cluster.CreateAsync("dev", copy: 2);

        await cluster.UntilGoneAsync(made.Volume);
        Assert.Equal("dev", (await cluster.DeleteAsync(made.Volume)).Name);
        Assert.Equal(next.Volume, Assert.Single(await cluster.ListAsync(hidden: true)).Volume);
        foreach (var (copy, group) in cluster.Up.SelectMany(i => new[] { (i, 0), (i, 1) }))
        {
            await TestVolume.Until(async () => (await cluster.Volume.StateAsync(copy, group)).Pins == 1, "one pin is left");
        }
    }

    [Fact]
    public async Task A_reset_gives_the_name_to_a_new_volume_and_one_that_fails_leaves_the_old()
    {
        await using var cluster = await StartAsync(3);
        var old = await cluster.CreateAsync("dev");
        ulong end = await cluster.WriteAsync(2);
        await RefusedAsync(
            Refusal.NoSnapshot, "no snapshot", () => cluster.CreateAsync("dev", r => (r.Replaces, r.Snapshot) = (old.Volume, "x")));
        Assert.Equal(old.Volume, Assert.Single(await cluster.ListAsync(1)).Volume);

        var reset = cluster.Request("dev");
        reset.Replaces = old.Volume;
        Assert.Equal(end, (await cluster.CreateAsync(reset, copy: 2)).Lsn);
        Assert.Equal(reset.Volume, Assert.Single(await cluster.ListAsync(1)).Volume);
        await RefusedAsync(Refusal.Taken, "has been reset", () => cluster.CreateAsync("dev", r => r.Replaces = old.Volume));
        await cluster.UntilGoneAsync(old.Volume);
        Assert.Equal(end, (await cluster.CreateAsync(reset)).Lsn);
    }

    [Fact]
    public async Task A_copy_that_was_away_for_a_year_learns_of_a_deletion_and_brings_nothing_back()
    {
        await using var cluster = await StartAsync(3);
        var made = await cluster.CreateAsync("dev");
        await Until(() => cluster.Branches(2).Catalog.Find(made.Volume) is not null, "storage-2 has it");
        await cluster.Volume.StopAsync(2);
        await cluster.DeleteAsync(made.Volume);
        await cluster.UntilGoneAsync(made.Volume);
        Array.ForEach(cluster.Clocks, clock => clock.Skip(TimeSpan.FromDays(365)));
        var next = await cluster.CreateAsync("dev");

        await cluster.StartAsync(2);
        await Until(() => cluster.Branches(2).Catalog.IsGone(made.Volume), "storage-2 learns of it");
        foreach (int copy in cluster.Up)
        {
            Assert.Equal(next.Volume, Assert.Single(await cluster.ListAsync(copy, hidden: true)).Volume);
        }

        Assert.True(cluster.Branches(2).Catalog.IsGone(made.Volume));
    }

    [Fact]
    public async Task An_idle_process_removes_an_expired_branch_by_itself()
    {
        await using var cluster = await StartAsync(1, change: o => o with { IdleAfter = TimeSpan.Zero });
        var made = await cluster.CreateAsync("dev");
        int changes = 0;
        cluster.Branches(0).Catalog.Changed += () => Interlocked.Increment(ref changes);

        // Stored as another copy would tell it, so that no delay of this test makes the expiry a past one, which Update refuses.
        var pin = cluster.Branches(0).Catalog.View.PinOf(made.Volume)!.ToMessage();
        (pin.Branch.Version, pin.Branch.ExpiresUnixMs) = (1, DateTimeOffset.UtcNow.AddMilliseconds(300).ToUnixTimeMilliseconds());
        await cluster.Volume.Snapshots(0).SyncPinsAsync(new() { Segment = cluster.Volume.Id(), Pins = { pin } });
        await cluster.UntilGoneAsync(made.Volume);
        Assert.True(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() >= pin.Branch.ExpiresUnixMs);
        Assert.NotEqual(0, changes);
    }

    [Fact]
    public async Task One_wrong_clock_expires_nothing_and_an_update_moves_the_expiry()
    {
        await using var cluster = await StartAsync(3);
        long InDays(int days) => DateTimeOffset.UtcNow.AddDays(days).ToUnixTimeMilliseconds();
        cluster.Clocks[0].Skip(TimeSpan.FromDays(2));
        var brief = await cluster.CreateAsync("brief", r => r.ExpiresUnixMs = InDays(1));
        var extended = await cluster.CreateAsync("extended", r => r.ExpiresUnixMs = InDays(1), copy: 1);
        Assert.Equal("brief extended", await cluster.NamesAsync(0));
        Assert.True(brief.CreatedUnixMs < InDays(1));

        var update = new UpdateBranchRequest { Root = cluster.Root, Volume = extended.Volume, ExpiresUnixMs = InDays(3) };
        update.MaxBytes = 1 << 30;
        var updated = await cluster.Client(2).UpdateAsync(update);
        Assert.Equal((update.ExpiresUnixMs, 1UL << 30), (updated.ExpiresUnixMs, updated.MaxBytes));

        cluster.Clocks[1].Skip(TimeSpan.FromDays(2));
        cluster.Clocks[2].Skip(TimeSpan.FromDays(2));
        Assert.Equal("extended", await cluster.NamesAsync(1));
        update.ExpiresUnixMs = InDays(1);
        await RefusedAsync(Refusal.Malformed, "in the past", async () => await cluster.Client(0).UpdateAsync(update));
        update.Volume = brief.Volume;
        await RefusedAsync(Refusal.NoSnapshot, "no branch", async () => await cluster.Client(0).UpdateAsync(update));
        await Until(() => cluster.Up.All(i => cluster.Branches(i).Catalog.Find(extended.Volume)!.MaxBytes == 1 << 30), "all copies know");
    }
}

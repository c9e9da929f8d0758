using System.Text;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Tests.Branches.Catalog;
using Redoubt.Storage.Upgrades;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Branches.Versions;

/// <summary>The major version in the catalog of real storage servers.</summary>
public sealed class BranchVersionTests
{
    [Fact]
    public async Task Children_and_resets_inherit_it_and_the_format_is_11_while_it_is_stored()
    {
        await using var cluster = await CatalogVolume.StartAsync(1);
        await CatalogVolume.RefusedAsync(
            Refusal.Malformed, "does not run PostgreSQL 16", () => cluster.CreateAsync("a", r => r.PgVersion = 16));
        Assert.Equal(0u, (await cluster.CreateAsync("same", r => r.PgVersion = 17)).PgVersion);
        Assert.Equal(SegmentFile.FormatWithMemory, Format());

        var request = cluster.Request("new");
        request.PgVersion = 18;
        var branch = await cluster.CreateAsync(request);
        request.PgVersion = 17;
        await CatalogVolume.RefusedAsync(Refusal.Malformed, "belongs to another request", () => cluster.CreateAsync(request));
        await CatalogVolume.RefusedAsync(
            Refusal.Malformed,
            "older version 17",
            () => cluster.CreateAsync("a", r => (r.ParentVolume, r.PgVersion) = (branch.Volume, 17)));
        var child = await cluster.CreateAsync(cluster.Request("child", branch));
        var reset = await cluster.CreateAsync("new", r => r.Replaces = branch.Volume);
        await cluster.RestartAsync(() => Assert.Equal(11, Format()));
        Assert.Equal([0u, 18u, 18u], (await cluster.ListAsync()).Select(b => b.PgVersion));
        var state = await UpgradeWriter.RetryAsync(() => cluster.Volume.Client(0).GetStateAsync(new() { Volume = child.Volume }));
        Assert.Equal(18u, state.PgVersion);

        await cluster.DeleteAsync(child.Volume);
        await cluster.DeleteAsync(reset.Volume);
        await Task.WhenAll(cluster.UntilGoneAsync(branch.Volume), cluster.UntilGoneAsync(reset.Volume));
        Assert.Equal(SegmentFile.FormatWithMemory, Format());

        int? Format() => SegmentText.FormatOf(File.ReadAllBytes(Path.Combine(cluster.Volume.DataDir(0), "group-0", SegmentFile.FileName)));
    }

    [Fact]
    public async Task A_pin_that_was_stored_without_the_field_is_no_branch_until_it_learns_the_entry()
    {
        await using var cluster = await CatalogVolume.StartAsync(3);
        var parent = await cluster.CreateAsync("parent");
        var request = cluster.Request("new", parent);
        request.PgVersion = 18;
        await cluster.CreateAsync(request);
        await cluster.ListAsync();
        var view = cluster.Branches(0).Catalog.View;
        var (entry, above) = (view.Named("new")!, view.Named("parent")!);
        var dropped = entry.ToMessage();
        dropped.NewerBranch = null;
        var theirs = new PinIndex([above, SnapshotPin.Of(dropped)]);
        Assert.Null(new CatalogView(cluster.Root, theirs).Find(entry.Id));

        var merge = new PinMerge(theirs, 0, 0);
        merge.Learn(entry);
        Assert.Equal(PgVersion.Pg18, new CatalogView(cluster.Root, new PinIndex(merge.Finish()!)).Find(entry.Id)!.PgVersion);
    }

    [Fact]
    public void The_stored_file_of_format_11_is_read()
    {
        string data = Path.Combine(ReleaseFixture.Releases, "branch-version-format-11");
        Assert.Null(FormatCheck.FindUnknown([data]));
        var file = SegmentFile.Read(RealDisk.Instance, Path.Combine(data, "group-0"))!;
        Assert.Equal(PgVersion.Pg18, Assert.Single(file.Pins, p => p.IsOfBranch()).Branch!.PgVersion);
        Assert.StartsWith("redoubt-segment 11 ", Encoding.ASCII.GetString(file.Encode().Header), StringComparison.Ordinal);
    }
}

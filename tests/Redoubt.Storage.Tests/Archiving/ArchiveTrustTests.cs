using Redoubt.Archive;
using Redoubt.Archive.Lineage;
using Redoubt.Archive.Stores;
using Redoubt.Archive.Targets;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Archiving;

/// <summary>What is believed of an archive's past: of what earlier releases wrote, and of earlier volumes.</summary>
public sealed class ArchiveTrustTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Unverified_base_backups_are_suspect_after_a_gap_and_when_retention_may_have_removed_one()
    {
        using var store = await ListedArchive.CreateAsync();
        var archive = store.Archive;
        Assert.False(await TrustOf(archive).MayBeMixedAsync(3000, 2, Token));

        await archive.DeleteAsync(ListedArchive.Piece(1, 1500).Name, Token);
        Assert.False(await TrustOf(archive).MayBeMixedAsync(1000, 2, Token));
        Assert.True(await TrustOf(archive).MayBeMixedAsync(3000, 2, Token));

        await new ArchiveRetention(archive).TrimAsync(1, DateTimeOffset.UtcNow, DateTimeOffset.UtcNow, Token);
        Assert.Equal(3000UL, (await archive.LogAsync(1, 0, Token).FirstAsync(Token)).From);
        Assert.True(await TrustOf(archive).MayBeMixedAsync(ListedArchive.Manifest(3000, 1), Token));
        Assert.False(await TrustOf(archive).MayBeMixedAsync(ListedArchive.Manifest(3000, 1) with { ChainFrom = 2000 }, Token));
    }

    [Fact]
    public async Task A_restore_needs_consent_after_a_gap_and_after_retention()
    {
        using var store = await ListedArchive.CreateAsync();
        Assert.Null((await FindAsync("agree")).Warning);

        await store.Archive.DeleteAsync(ListedArchive.Piece(1, 1500).Name, Token);
        Assert.EndsWith("agree", (await Assert.ThrowsAsync<ArchiveException>(() => FindAsync("agree"))).Message, StringComparison.Ordinal);
        Assert.Contains("may mix two histories", (await FindAsync(null)).Warning, StringComparison.Ordinal);

        await new ArchiveRetention(store.Archive).TrimAsync(1, DateTimeOffset.UtcNow, DateTimeOffset.UtcNow, Token);
        Assert.EndsWith("agree", (await Assert.ThrowsAsync<ArchiveException>(() => FindAsync("agree"))).Message, StringComparison.Ordinal);
        Assert.Contains("may mix two histories", (await FindAsync(null)).Warning, StringComparison.Ordinal);

        Task<RestorePoint> FindAsync(string? consent) => new TargetFinder(new(store, new ObjectSeal()), _ => { }) { ConsentBy = consent }
            .FindAsync("volume", new RecoveryTarget.Latest(), Token);
    }

    [Fact]
    public async Task Wal_before_a_gap_counts_only_if_a_verified_writer_has_crossed_it()
    {
        using var store = await ListedArchive.CreateAsync();
        var archive = store.Archive;
        await archive.DeleteAsync(ListedArchive.Piece(0, 2500).Name, Token);
        Assert.True(await TrustOf(archive).IsOneHistoryFromAsync(0, 3000, Token));
        Assert.False(await TrustOf(archive).IsOneHistoryFromAsync(0, 1500, Token));

        await archive.PutBaseAsync(ListedArchive.Manifest(3000, 0) with { ChainFrom = 3000 }, Token);
        Assert.False(await TrustOf(archive).IsOneHistoryFromAsync(0, 1500, Token));

        await archive.PutBaseAsync(ListedArchive.Manifest(2000, 0) with { ChainFrom = 2000 }, Token);
        Assert.True(await TrustOf(archive).IsOneHistoryFromAsync(0, 1500, Token));
    }

    [Theory]
    [InlineData(1000, null)]
    [InlineData(1008, "its archive ends at 0/3E8, before volume")]
    public async Task A_check_reports_an_ancestor_that_ends_before_its_fork(ulong fork, string? problem)
    {
        using var store = await ListedArchive.CreateAsync();
        var catalog = new ArchiveCatalog(store, new ObjectSeal());
        string[] volumes = [.. Enumerable.Range(0, 4).Select(_ => Guid.NewGuid().ToString("D"))];
        for (uint i = 1; i < volumes.Length; i++)
        {
            var archive = catalog.Open(volumes[i]);
            await archive.PutBaseAsync(ListedArchive.Manifest(i * 1000, 0) with { Volume = volumes[i], Groups = 1, Rows = [] }, Token);
            await new VolumeRecord(default) { Parent = volumes[i - 1], ForkLsn = new Lsn(fork).ToString() }.WriteAsync(archive, Token);
        }

        await catalog.ListAsync(Token);
        var own = await new ArchiveCheck(catalog.Open(volumes[^1]), (_, _) => { }).RunAsync(Token);
        var report = await new LineageCheck(catalog, (_, _) => { }).RunAsync(own, Token);
        Assert.Equal(problem is null ? 0 : 1, report.Problems.Count);
        Assert.All(report.Problems, found => Assert.Contains($"{volumes[1]}: {problem}", found, StringComparison.Ordinal));
        Assert.Contains($"{volumes[0]}: it has no archive", Assert.Single(report.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stored_claim_is_read_with_its_token_and_its_manifest()
    {
        string data = Path.Combine(ReleaseFixture.Releases, "claim-format-1");
        var file = SegmentFile.Read(RealDisk.Instance, Path.Combine(data, "group-0"))!;
        using var store = new FolderStore(Path.Combine(data, "archive"));
        var archive = new VolumeArchive(store, new ObjectSeal(), file.Volume);
        var claim = (await ArchiveClaim.ListAsync(archive, 0, Token))[^1];
        Assert.Contains(new HistoryToken(claim.Epoch, claim.Token), file.ArchiveTokens!);
        Assert.True(await claim.IsInForceAsync(archive, Token));
        var manifest = (await new ArchiveAudit(archive).NewestAsync(0, Token))!;
        Assert.Equal(manifest.At, manifest.ChainFrom);
    }

    private static ArchiveTrust TrustOf(VolumeArchive archive) => new(archive, new ArchiveAudit(archive));
}

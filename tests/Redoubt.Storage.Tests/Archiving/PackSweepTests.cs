using Redoubt.Archive;
using Redoubt.Archive.Bases;
using static Redoubt.Storage.Tests.Archiving.IncrementalBaseTests;

namespace Redoubt.Storage.Tests.Archiving;

/// <summary>Retention runs by a clock that is a year ahead, so no age protects anything.</summary>
public sealed class PackSweepTests : IDisposable
{
    private readonly BasedStore _volume = new(sectionParts: 1);

    private VolumeArchive Archive => _volume.Archive;

    public void Dispose() => _volume.Dispose();

    [Fact]
    public async Task An_unfinished_base_keeps_its_objects_and_a_late_delete_misses_equal_contents()
    {
        byte[] page = _volume.NewPage();
        string pack = (await WriteAsync(page)).Parts[0].Id;
        var second = await WriteAsync();
        Change(page);
        var third = _volume.Prepare().Manifest;
        Assert.Equal(PartId.Hash(pack), PartId.Hash(third.Parts[0].Id));

        Assert.Equal(second.At, await TrimAsync());
        Assert.Equal(second.Objects.Union(third.Objects).Order(), (await new ArchiveAudit(Archive).PartsAsync(0, default)).Order());
        await BaseDrafts.PublishAsync(Archive, _volume.Newest = third, second, default);
        await Archive.DeleteAsync(VolumeArchive.PartName(0, pack), default);
        await _volume.AssertRestoresAsync("after the late delete");
    }

    [Fact]
    public async Task A_slow_writer_publishes_nothing_on_a_retired_parent()
    {
        var (parent, slow) = await TwoWritersAsync();
        await TrimAsync();
        await Assert.ThrowsAsync<ArchiveException>(() => BaseDrafts.PublishAsync(Archive, slow, parent, default));
        await _volume.AssertRestoresAsync("the other writer's");
    }

    [Fact]
    public async Task A_manifest_that_arrives_after_retention_is_whole()
    {
        var (parent, slow) = await TwoWritersAsync();
        await BaseDrafts.PublishAsync(Archive, slow, parent, default);
        await Archive.PutBaseAsync(_volume.Newest!, default);
        Assert.Equal(slow.At, await TrimAsync());
        await Archive.PutBaseAsync(slow, default);
        await _volume.AssertRestoresAsync("the late one");
    }

    [Fact]
    public async Task An_unconfirmed_base_retires_nothing()
    {
        var first = await WriteAsync();
        Change(_volume.NewPage());
        await BaseDrafts.PublishAsync(Archive, _volume.Prepare().Manifest, first, default);
        Assert.Equal(0UL, await TrimAsync());
        Assert.False((await new ArchiveCheck(Archive, (_, _) => { }).RunAsync(default)).IsConfirmed);
        await _volume.WriteAsync();
        Assert.Equal(_volume.Newest!.At, await TrimAsync());
    }

    [Fact]
    public async Task An_unconfirmed_base_does_not_replace_a_confirmed_one()
    {
        var (parent, slow) = await TwoWritersAsync();
        await BaseDrafts.PublishAsync(Archive, slow with { IsConfirmed = false }, parent, default);
        Assert.True(await new ArchiveAudit(Archive).IsConfirmedAsync(default));
    }

    /// <summary>Two base backups of one LSN. The slow writer's shares the parent's pack, and the published one shares nothing.</summary>
    private async Task<(BaseManifest Parent, BaseManifest Slow)> TwoWritersAsync()
    {
        var parent = await WriteAsync();
        _volume.Store.WriteRecords(TestRecords.Commit(2000));
        var slow = _volume.Prepare().Manifest with { IsConfirmed = true };
        _volume.Newest = null;
        await _volume.WriteAsync();
        return (parent, slow);
    }

    private void Change(byte[] page)
    {
        var item = new Protocol.ImportItemWriter();
        item.AddPage(Key(5, 100, 0), page);
        _volume.Store.Import(item.FinishPages().Span);
    }

    private async Task<BaseManifest> WriteAsync(byte[]? page = null)
    {
        Change(page ?? _volume.NewPage());
        await _volume.WriteAsync();
        return _volume.Newest!;
    }

    private async Task<ulong> TrimAsync()
    {
        var now = DateTimeOffset.UtcNow.AddYears(1);
        return (await new ArchiveRetention(Archive) { Now = now }.TrimAsync(0, now, now, default)).From.Value;
    }
}

using System.Text.Json;
using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Archive.Targets;
using Redoubt.Control.Peers;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Tests.Branches;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>A heartbeat never covers a time at which commits may have gone elsewhere.</summary>
[Full]
public sealed class HeartbeatTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("redoubt-heartbeat-");

    private string Url => $"file://{_folder.FullName}";

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData(2, true)]
    [InlineData(1, false)]
    public async Task The_last_one_needs_a_read_quorum(int running, bool isWritten)
    {
        await using var volume = await StartAsync();
        for (int copy = running; copy < 3; copy++)
        {
            await volume.StopAsync(copy);
        }

        var stopping = DateTimeOffset.UtcNow;
        await volume.StopAsync(0);
        Assert.Equal(isWritten, (await ReadAsync(volume))!.Time >= stopping);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task None_goes_beyond_the_switch_to_a_successor(int uninformed)
    {
        await using var volume = await StartAsync();
        var before = DateTimeOffset.UtcNow;
        foreach (int copy in Enumerable.Range(0, 3).Where(copy => copy != uninformed))
        {
            await volume.Client(copy).SupersedeAsync(new SupersedeRequest { Volume = volume.Volume, Successor = volume.Root });
        }

        var after = DateTimeOffset.UtcNow;
        await volume.StopAsync(0);
        Assert.InRange((await ReadAsync(volume))!.Time, uninformed == 0 ? DateTimeOffset.MinValue : before, after);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_last_one_heeds_a_handover_that_is_not_applied_yet(bool isDemoted)
    {
        await using var volume = await TestVolume.StartAsync(3, change: o => Archiving(o) with { GatherFor = TimeSpan.FromHours(1) });
        await using var root = await BeatingRootAsync(volume);

        // After this read the apply lets WAL gather, whatever has hurried it before.
        await root.WriteAsync(0);
        await root.AssertPagesAsync(0);
        var term = new TermRecord(2, Guid.NewGuid().ToString(), [isDemoted ? root.Id : Guid.NewGuid().ToString()]) { Lsn = "0/1" };
        byte[] file = JsonSerializer.SerializeToUtf8Bytes(term);
        await root.AppendAsync(KeptFile.Here(ControlState.Blank(PgVersion.Pg17), KeptFile.Statistics + ".term", file).Bytes);

        var stopping = DateTimeOffset.UtcNow;
        await volume.StopAsync(0);
        Assert.Equal(!isDemoted, (await ReadAsync(volume))!.Time >= stopping);
    }

    private StorageOptions Archiving(StorageOptions options) =>
        options with { Archive = new(Url) { Every = TimeSpan.FromMilliseconds(100), Identity = new("shop", null) } };

    private async Task<TestVolume> StartAsync()
    {
        var volume = await TestVolume.StartAsync(3, change: Archiving);
        await using var root = await BeatingRootAsync(volume);
        return volume;
    }

    private async Task<TestBranch> BeatingRootAsync(TestVolume volume)
    {
        var root = await TestBranch.RootAsync(volume);
        await root.AssertPagesAsync(0);
        await TestVolume.Until(
            async () => (await ReadAsync(volume))?.LogEnd >= root.End && volume.Server(0).Host.Segments[0].Archive!.State.IsWriter,
            "the first copy has written a heartbeat");
        return root;
    }

    private async Task<Heartbeat?> ReadAsync(TestVolume volume)
    {
        using var store = ObjectStores.Open(Url);
        return await Heartbeat.ReadAsync(new VolumeArchive(store, ObjectSeal.FromFileWhenThere(null), volume.Volume), default);
    }
}

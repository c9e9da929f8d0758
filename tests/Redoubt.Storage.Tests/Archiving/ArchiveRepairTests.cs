using Redoubt.Archive;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Archiving;

public sealed class ArchiveRepairTests
{
    [Theory]
    [InlineData("packs/")]
    [InlineData("base/")]
    [InlineData("")]
    public async Task An_idle_volume_writes_again_what_the_store_has_lost(string prefix)
    {
        await using var volume = await ArchivedVolume.StartAsync();
        Array.ForEach(volume.Files(prefix), File.Delete);
        await volume.UntilRestorableAsync();
        await volume.AssertNewestBaseAsync();
        await TestVolume.Until(async () => await MetricAsync(volume, "losses_total") > 0, "the loss to be counted");
        await TestVolume.Until(async () => await MetricAsync(volume, "restorable") == 1, "the metric to say that all is well");
    }

    [Fact]
    public async Task A_base_names_no_pack_that_was_lost_since_the_last_audit()
    {
        await using var volume = await ArchivedVolume.StartAsync(o => o with { AuditEvery = TimeSpan.FromDays(1), BaseBytes = 1 });
        for (byte round = 2; round < 5; round++)
        {
            // First the packs of pages, then those of changed pages alone.
            await volume.WriteAsync(round, 1, round);
            await volume.UntilAsync(s => s.Base == volume.Writer.End, "a base");
            var newest = await volume.Archive.ReadBaseAsync(volume.Writer.End, 0, default);
            await volume.AssertNewestBaseAsync();
            foreach (var part in round == 2 ? newest.Changes.SelectMany(c => c.Parts) : newest.Parts)
            {
                await volume.Archive.DeleteAsync(VolumeArchive.PartName(0, part.Id), default);
            }
        }
    }

    [Fact]
    public async Task Lost_log_is_written_again_from_the_copy()
    {
        await using var volume = await ArchivedVolume.StartAsync();
        ulong from = volume.State.Health!.Window!.From;
        for (byte round = 2; round < 6; round++)
        {
            await volume.WriteAsync(0, 2, round);
            await volume.UntilRestorableAsync();
        }

        foreach (var victim in (Index[])[^2, ^1])
        {
            int losses = await MetricAsync(volume, "losses_total");
            File.Delete(volume.Files("log/")[victim]);

            // An audit counts a loss when it ends. One that met the next loss after its repair would ask for a base backup.
            await TestVolume.Until(async () => await MetricAsync(volume, "losses_total") > losses, "the loss to be counted");
            await volume.UntilRestorableAsync();
            var report = await new ArchiveCheck(volume.Archive, (_, _) => { }).RunAsync(default);
            Assert.Empty(report.Problems);
            Assert.Equal((1, from, volume.Writer.End), (report.Bases, report.From.Value, report.To.Value));
        }
    }

    [Fact]
    public async Task Lost_log_that_no_copy_has_closes_the_window_and_brings_a_new_base()
    {
        await using var volume = await ArchivedVolume.StartAsync();
        await volume.WriteAsync(0, 2, 2);
        await volume.UntilRestorableAsync();
        ulong lost = volume.Writer.End;
        await volume.WriteAsync(0, 300, 3);
        await volume.UntilRestorableAsync();
        await volume.Volume.UntilTrimmedAsync([0], volume.Writer.End);
        await TestVolume.Until(async () => (await volume.Volume.StateAsync(0)).LogStart > lost, "the log to be removed");
        foreach (var piece in await volume.Archive.LogAsync(0, 0, default).Where(p => p.From < lost).ToListAsync())
        {
            await volume.Archive.DeleteAsync(piece.Name, default);
        }

        await volume.UntilAsync(s => s.Health is { IsRestorable: true } h && h.Window!.From == volume.Writer.End, "a new window");
        await volume.AssertNewestBaseAsync();
        await Assert.ThrowsAsync<ArchiveException>(() => new RestorePlanner(volume.Archive).AtLsnAsync(new Lsn(lost), default));
    }

    [Fact]
    public async Task A_base_that_keeps_failing_is_said_while_the_log_goes_on()
    {
        await using var volume = await ArchivedVolume.StartAsync();
        string pages = Path.GetDirectoryName(volume.Files("packs/")[0])!;
        await volume.RestartAsync(() =>
        {
            Directory.Delete(pages, recursive: true);
            File.WriteAllText(pages, "no folder");
        });
        await volume.WriteAsync(0, 2, 2);
        await volume.UntilAsync(
            s => s is { Problem: null, Health: { Window: null, Problem: { } why } } && s.End == volume.Writer.End
                && why.StartsWith("base backups fail", StringComparison.Ordinal),
            "the failure to be said");
        Assert.Equal(0, await MetricAsync(volume, "restorable"));

        File.Delete(pages);
        await volume.UntilRestorableAsync();
    }

    private static async Task<int> MetricAsync(ArchivedVolume volume, string name)
    {
        using var client = new HttpClient();
        string[] lines = (await client.GetStringAsync(new Uri(volume.Volume.Server(0).HttpEndpoint, "metrics"))).Split('\n');
        string line = lines.Single(l => l.StartsWith($"redoubt_storage_archive_{name}{{", StringComparison.Ordinal));
        return int.Parse(line.Split(' ')[^1], System.Globalization.CultureInfo.InvariantCulture);
    }
}

using System.Globalization;
using System.Text.Json;
using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Storage.Archiving;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

public sealed partial class PageTests
{
    [Fact]
    public async Task An_archive_gives_back_every_moment_whatever_happened_to_its_store_and_its_writers()
    {
        string folder = Directory.CreateTempSubdirectory("redoubt-archive-").FullName;
        try
        {
            var moments = new List<(ulong At, List<(PageKey, uint)> Sums, uint Blocks)>();
            string volume = await WorkWithFaultsAsync(folder, moments);
            using var store = ObjectStores.Open($"file://{folder}");
            var archive = new VolumeArchive(store, new ObjectSeal(), volume);
            var report = await new ArchiveCheck(archive, (_, _) => { }).RunAsync(default);
            Assert.Empty(report.Problems);
            Assert.Equal(moments[^1].At, report.To.Value);
            Assert.True(report.Bases > 1, "one base only: the log behind another one was not tried");

            // All disks are gone. One moment of each kind: behind the first base, in between, the last.
            foreach (var (at, sums, blocks) in new[] { moments[0], moments[moments.Count / 2], moments[^1] })
            {
                var point = await new RestorePlanner(archive).AtLsnAsync(new Lsn(at), default);
                Assert.Equal(at, point.At);
                string file = Path.Combine(folder, "restore.json");
                await File.WriteAllTextAsync(file, JsonSerializer.Serialize(new { volume, archive = new { url = $"file://{folder}", @base = point.Base.At, at } }));
                await using var restored = await TestVolume.StartAsync(3, change: o => o with { RestoreFile = file, RestoreBytesPerSecond = 1 << 20 });
                await using var writer = new TestWriter(restored, 1);
                await writer.OpenAsync(All, above: at, groupEnd: at);
                writer.Vdl = at;

                // What is read torn, or in place of something else, is refused and read again.
                restored.Server(0).Host.Drills.Archive = ArchiveFault.Torn;
                restored.Server(1).Host.Drills.Archive = ArchiveFault.Old;
                Assert.Equal(blocks, await BlocksAsync(restored, writer, at));
                await TestVolume.Until(async () => await restored.StateAsync(2) is { HydratedPages: > 0 } or { Hydrating: false }, "pages come");

                // A crash in the middle of the copy.
                await restored.StopAsync(2);
                await restored.StartAsync(2);
                await writer.ConnectAsync(2);
                foreach (int i in All)
                {
                    restored.Server(i).Host.Drills.Archive = ArchiveFault.None;
                    await TestVolume.Until(async () => (await restored.StateAsync(i)) is { Hydrating: false, State: "complete" }, "all is copied");
                    Assert.Equal(sums, await ChecksumsAsync(restored, i, writer, at));

                    // Its images are stored packed, and sent as they are.
                    using var client = new Packed.PageStreamClient(restored, i, writer.Epoch);
                    client.AssertPackedEqualsPlain(at, [.. sums.Select(sum => sum.Item1)]);
                }
            }
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact]
    public async Task Retention_deletes_what_no_kept_moment_needs_and_nothing_else()
    {
        string folder = Directory.CreateTempSubdirectory("redoubt-archive-").FullName;
        try
        {
            var moments = new List<(ulong At, List<(PageKey, uint)> Sums, uint Blocks)>();
            string key = Path.Combine(folder, "key");
            await File.WriteAllTextAsync(key, Convert.ToHexString(System.Security.Cryptography.RandomNumberGenerator.GetBytes(32)));
            string volume = await WorkWithFaultsAsync(folder, moments, key, laterBases: 2);
            var archive = new VolumeArchive(ObjectStores.Open($"file://{folder}"), ObjectSeal.FromFile(key), volume);
            foreach (var stranger in new[] { new ObjectSeal(), new ObjectSeal(new byte[32]) })
            {
                var refused = await Assert.ThrowsAsync<ArchiveException>(() => new RestorePlanner(new VolumeArchive(ObjectStores.Open($"file://{folder}"), stranger, volume)).EndAsync(default));
                Assert.Contains("encrypted", refused.Message, StringComparison.Ordinal);
            }

            var planner = new RestorePlanner(archive);
            var bases = await planner.CompleteBasesAsync(default);
            Assert.True(bases.Count > 2);
            var made = (await archive.ReadBaseAsync(bases[^2], 0, default)).Made;
            int before = await CountAsync();
            Assert.Equal(0, (await new ArchiveRetention(archive).TrimAsync(0, DateTimeOffset.UtcNow - TimeSpan.FromDays(1), DateTimeOffset.UtcNow, default)).Objects);
            Assert.Equal(before, await CountAsync());

            var (count, from) = await new ArchiveRetention(archive).TrimAsync(0, made, DateTimeOffset.UtcNow, default);
            Assert.Equal(bases[^2], from.Value);
            Assert.Equal(before - count, await CountAsync());
            Assert.Equal(bases[^2..], await planner.CompleteBasesAsync(default));
            var report = await new ArchiveCheck(archive, (_, _) => { }).RunAsync(default);
            Assert.Empty(report.Problems);
            Assert.Equal((from, moments[^1].At), (report.From, report.To.Value));
            await Assert.ThrowsAsync<ArchiveException>(() => planner.AtLsnAsync(new Lsn(bases[^2] - 8), default));

            // Damage, and what is gone, are found without restoring.
            string victim = Directory.EnumerateFiles(Path.Combine(folder, archive.Volume, "packs", "0")).First();
            byte[] bytes = await File.ReadAllBytesAsync(victim);
            await File.WriteAllBytesAsync(victim, bytes[..^3]);
            Assert.Single((await new ArchiveCheck(archive, (_, _) => { }).RunAsync(default)).Problems);

            // Two copies may have written the same log: that a piece is missing shows for certain only behind all of it.
            var newest = (await archive.LogAsync(0, bases[^2], default).ToListAsync()).MaxBy(piece => piece.To);
            var beyond = newest with { From = newest.To + 8, To = newest.To + 16, At = newest.To + 16 };
            File.Copy(Path.Combine(folder, archive.Volume, newest.Name), Path.Combine(folder, archive.Volume, beyond.Name));
            var problems = (await new ArchiveCheck(archive, (_, _) => { }).RunAsync(default)).Problems;
            Assert.Contains(problems, problem => problem.Contains($"lacks the WAL of group 0 from {new Lsn(newest.To)}", StringComparison.Ordinal));

            async Task<int> CountAsync() => await archive.ListAsync("", default).CountAsync((StoredObject found) => !found.Name.StartsWith("base/retired-", StringComparison.Ordinal));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact]
    public async Task No_base_is_written_of_a_moment_before_the_archive_begins()
    {
        string folder = Directory.CreateTempSubdirectory("redoubt-archive-").FullName;
        try
        {
            await using var volume = await TestVolume.StartAsync(1);
            await using var writer = await OpenAsync(volume, [0]);
            await WorkAsync(writer, [0], seed: 61, records: 50);

            // Processes before had made a pin for the first base, lost the log behind it, and begun anew; then they died.
            await volume.Server(0).Host.Snapshots.CreateAsync("archive-early", "", BaseArchiver.NeededBy, default);
            await WorkAsync(writer, [0], seed: 62, records: 50);
            ulong begins = writer.End;
            using var store = ObjectStores.Open($"file://{folder}");
            var archive = new VolumeArchive(store, new ObjectSeal(), volume.Volume);
            await archive.PutLogAsync(new LogObject(0, begins, begins, begins, 0), default, default);
            await volume.StopAsync(0);

            volume.Change = o => o with { Archive = new ArchiveOptions($"file://{folder}") { Every = TimeSpan.FromMilliseconds(50) } };
            await volume.StartAsync(0);
            await writer.ConnectAsync(0);
            await writer.TellDurableAsync(0, writer.End);
            await TestVolume.Until(() => Task.FromResult(volume.Server(0).Host.Segments[0].Archive!.State.Base > 0), "a base");
            Assert.Equal(begins, Assert.Single(await archive.BasesAsync(default)).At);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact]
    public async Task A_base_follows_a_load_that_is_over_though_its_log_is_small_beside_the_volume()
    {
        string folder = Directory.CreateTempSubdirectory("redoubt-archive-").FullName;
        try
        {
            var options = new ArchiveOptions($"file://{folder}") { Every = TimeSpan.FromMilliseconds(50), BaseBytes = 64 << 10 };
            await using var volume = await TestVolume.StartAsync(3, change: o => o with { Archive = options });
            await using var writer = await OpenAsync(volume, All);
            var random = new Random(60);
            await LoadAsync(0, 300);
            All.ToList().ForEach(i => volume.Server(i).Host.Segments[0].FlushNow());
            await LoadAsync(300, 20);

            async Task LoadAsync(int first, int count)
            {
                for (int i = first; i < first + count; i++)
                {
                    byte[] page = TestRecords.Page(0);
                    random.NextBytes(page.AsSpan(24));
                    await AppendAsync(writer, All, TestRecords.FullPage(Key((uint)i), page));
                }

                foreach (int i in All)
                {
                    await writer.TellDurableAsync(i, writer.End);
                }

                // Bases come while it loads, too: the last of them may have left less log than is worth another one.
                ulong enough = writer.End - (ulong)options.BaseBytes;
                await TestVolume.Until(() => Task.FromResult(All.Any(i => volume.Server(i).Host.Segments[0].Archive!.State.Base >= enough)), $"a base at {new Lsn(enough)} or later");
            }
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task<string> WorkWithFaultsAsync(string folder, List<(ulong At, List<(PageKey, uint)> Sums, uint Blocks)> moments, string? key = null, int laterBases = 0)
    {
        var options = new ArchiveOptions($"file://{folder}", key) { Every = TimeSpan.FromMilliseconds(50), BaseBytes = 200 << 10 };
        await using var volume = await TestVolume.StartAsync(3, change: o => o with { Archive = options });
        await using var writer = await OpenAsync(volume, All);
        await ManyChangesAsync(writer, All, new Random(50));
        await ArchivedAsync();
        int seed = 50;
        foreach (var fault in Enum.GetValues<ArchiveFault>())
        {
            foreach (int i in All.Where(volume.IsUp))
            {
                volume.Server(i).Host.Drills.Archive = fault;
            }

            await ManyChangesAsync(writer, [.. All.Where(volume.IsUp)], new Random(++seed));
            moments.Add((writer.End, await ChecksumsAsync(volume, 1, writer), await BlocksAsync(volume, writer, writer.End, 1)));

            // The copy that writes the archive dies, with what it had not stored; it comes back two faults later and takes over again.
            if (fault is ArchiveFault.Slow or ArchiveFault.Lost)
            {
                await volume.StopAsync(0);
            }
            else if (fault is ArchiveFault.Busy or ArchiveFault.Old)
            {
                await volume.StartAsync(0);
                await writer.ConnectAsync(0);
                await TestVolume.Until(async () => (await volume.StateAsync(0)).Scl == writer.End, "storage-0 catches up");
            }
        }

        foreach (int i in All)
        {
            volume.Server(i).Host.Drills.Archive = ArchiveFault.None;
        }

        await ArchivedAsync();

        // How many base backups succeed among the faults is a matter of timing.
        for (int made = 0; made < laterBases; made++)
        {
            ulong before = writer.End;
            await ManyChangesAsync(writer, All, new Random(++seed));
            moments.Add((writer.End, await ChecksumsAsync(volume, 1, writer), await BlocksAsync(volume, writer, writer.End, 1)));
            await TestVolume.Until(() => Task.FromResult(All.Any(i => volume.Server(i).Host.Segments[0].Archive!.State.Base > before)), "a base backup is written");
            await ArchivedAsync();
        }

        return volume.Volume;

        async Task ArchivedAsync()
        {
            await writer.TellDurableAsync(0, writer.End);
            await TestVolume.Until(
                async () => All.Any(i => volume.Server(i).Host.Segments[0].Archive!.State is { IsWriter: true, Base: > 0 } s && s.End == writer.End)
                    && (await ListAsync(volume, 1)).Count == 0,
                string.Create(CultureInfo.InvariantCulture, $"all to be archived up to {new Lsn(writer.End)}: {string.Join("; ", All.Select(i => volume.Server(i).Host.Segments[0].Archive!.State))}"));
        }
    }
}

using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Control.Restores;
using Redoubt.Storage.Restore;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

public sealed partial class PageTests
{
    /// <summary>Live pages, log in the retention, and what only other bases have of pages, compressed: all this has to be there.</summary>
    private const double MostOfNeeded = 1.3;

    /// <param name="pages">Pages of the volume.</param>
    /// <param name="changes">So many a day.</param>
    /// <param name="among">So many pages are changed: most changes are in a small part of the volume, as in most databases, or they are anywhere.</param>
    /// <param name="areWhole">A change writes the page anew, as a load does; otherwise some bytes of it, as an update does.</param>
    [Theory]
    [InlineData(1000, 200, 200, true)]
    [InlineData(4000, 4000, 800, false)]
    [InlineData(4000, 4000, 4000, false)]
    public async Task An_archive_of_a_month_is_hardly_larger_than_what_its_retention_has_to_keep(int pages, int changes, int among, bool areWhole)
    {
        // Where bases fall, and so what they store again, depends on how busy the machine is: one that is too large three times is too large.
        var ratios = new List<double>();
        while (ratios.Count < 3 && !ratios.Exists(r => r < MostOfNeeded))
        {
            ratios.Add(await StoredOfNeededAsync(pages, changes, among, areWhole));
        }

        Assert.Contains(ratios, r => r < MostOfNeeded);
    }

    private static async Task<double> StoredOfNeededAsync(int pages, int changes, int among, bool areWhole)
    {
        const int Days = 30, PageHeader = 24, FilledBytes = 2000, ChangedBytes = 100;
        var retention = TimeSpan.FromDays(7);
        string folder = Directory.CreateTempSubdirectory("redoubt-archive-").FullName;
        var time = new SkippedTime();
        var random = new Random(60);
        var dated = new HashSet<string>();
        try
        {
            // The grace period would add a day to the retention that is measured.
            var options = new ArchiveOptions($"file://{folder}") { Every = TimeSpan.FromMilliseconds(10), Retention = retention, RetirementGrace = TimeSpan.Zero };
            await using var volume = await TestVolume.StartAsync(1, change: o => o with { Archive = options, Time = time });
            await using var writer = await OpenAsync(volume, [0]);
            using var store = ObjectStores.Open($"file://{folder}");
            var archive = new VolumeArchive(store, new ObjectSeal(), volume.Volume);
            await WriteAsync(pages, i => Filled((uint)i));
            await ArchivedAsync();
            ulong begun = (await archive.BasesAsync(default))[0].At;
            for (int day = 0; day < Days; day++)
            {
                time.Skip(TimeSpan.FromDays(1));
                await WriteAsync(changes, _ => areWhole ? Filled((uint)random.Next(among)) : Changed((uint)random.Next(among)));
                await ArchivedAsync();
            }

            long total = 0, needed = 0;
            await foreach (var found in archive.ListAsync("", default))
            {
                total += found.Length;
                needed += found.Name.StartsWith("log/", StringComparison.Ordinal) && found.Written >= time.GetUtcNow() - retention ? found.Length : 0;
            }

            var bases = await archive.BasesAsync(default);
            var seen = new HashSet<(PageKey, uint)>();
            foreach (var (at, _) in bases)
            {
                await foreach (var chunk in new ArchivedPages(archive, 0, new ArchivePoint("", null, at, at)).AllAsync(default, default))
                {
                    for (int i = 0; i < chunk.Pages.Length; i++)
                    {
                        var page = chunk.Pages.Span[i].Span;
                        bool isNew = seen.Add((PageKey.Read(chunk.Keys.Span[(i * PageKey.EncodedLength)..]), Crc32C.Compute(page)));
                        needed += isNew ? page.Length : 0;
                    }
                }
            }

            Assert.True(bases[0].At > begun, "the first base is still there");
            return (double)total / needed;

            byte[] Filled(uint block)
            {
                byte[] page = TestRecords.Page(0, lower: PageHeader + FilledBytes);
                random.NextBytes(page.AsSpan(PageHeader, FilledBytes));
                return TestRecords.FullPage(Key(block), page);
            }

            byte[] Changed(uint block)
            {
                var bytes = new byte[ChangedBytes];
                random.NextBytes(bytes);
                return TestRecords.Generic(Key(block), PageHeader + random.Next(FilledBytes - ChangedBytes), bytes);
            }

            async Task WriteAsync(int count, Func<int, byte[]> next)
            {
                for (int i = 0; i < count; i++)
                {
                    byte[] record = next(i);
                    await writer.SendAsync(0, writer.Frame(record, (ulong)((record.Length + 7) & ~7)));
                }

                await DurableAsync(writer, [0]);
            }

            async Task ArchivedAsync()
            {
                var host = volume.Server(0).Host;
                await TestVolume.Until(() => Task.FromResult(host.Segments[0].Archive!.State is { IsWriter: true, Base: > 0 } s && s.End == writer.End), "all to be archived");
                await Task.Delay(50);
                await TestVolume.Until(async () => (await ListAsync(volume, 0)).Count == 0, "a base to be written");

                // The store has the machine's dates.
                foreach (string file in Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories).Where(dated.Add))
                {
                    try
                    {
                        File.SetLastWriteTimeUtc(file, time.GetUtcNow().UtcDateTime);
                    }
                    catch (FileNotFoundException)
                    {
                        // An upload has been renamed, or retention has deleted it.
                    }
                }
            }
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}

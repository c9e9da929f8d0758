using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Control.Restores;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Tests.Archiving;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

public sealed partial class PageTests
{
    /// <summary>Live pages, log in the retention, and what only other bases have of pages, compressed: all this has to be there.</summary>
    private const double MostOfNeeded = 1.3;

    /// <summary>More than the archiver takes to find that a volume is at rest and a base is due.</summary>
    private const int QuietTurns = 12;

    /// <param name="pages">Pages of the volume.</param>
    /// <param name="changes">So many a day.</param>
    /// <param name="among">So many pages are changed: most changes are in a small part of the volume, as in most databases, or they are anywhere.</param>
    /// <param name="areWhole">A change writes the page anew, as a load does; otherwise some bytes of it, as an update does.</param>
    [Theory, Full]
    [InlineData(1000, 200, 200, true)]
    [InlineData(4000, 4000, 800, false)]
    [InlineData(4000, 4000, 4000, false)]
    public async Task An_archive_of_a_month_is_hardly_larger_than_what_its_retention_has_to_keep(int pages, int changes, int among, bool areWhole)
    {
        double ratio = await StoredOfNeededAsync(pages, changes, among, areWhole);
        TestContext.Current.TestOutputHelper!.WriteLine($"stored / needed = {ratio:0.000}");
        Assert.True(ratio < MostOfNeeded, $"{ratio:0.000} times what is needed is stored");
    }

    private static async Task<double> StoredOfNeededAsync(int pages, int changes, int among, bool areWhole)
    {
        const int Days = 30, PageHeader = 24, FilledBytes = 2000, ChangedBytes = 100;
        var retention = TimeSpan.FromDays(7);
        string folder = Directory.CreateTempSubdirectory("redoubt-archive-").FullName;
        var time = new SkippedTime();
        var clock = new ArchiverClock(time);
        var random = new Random(60);
        var dated = new HashSet<string>();
        try
        {
            // The grace period would add a day to the retention that is measured.
            var options = new ArchiveOptions($"file://{folder}") { Every = TimeSpan.FromMilliseconds(5), Retention = retention, RetirementGrace = TimeSpan.Zero };
            await using var volume = await TestVolume.StartAsync(1, change: o => o with { Archive = options, Time = clock });
            await using var writer = await OpenAsync(volume, [0]);
            using var store = ObjectStores.Open($"file://{folder}");
            var archive = new VolumeArchive(store, new ObjectSeal(), volume.Volume);
            await WriteAsync(pages, i => Filled((uint)i));
            ulong begun;
            try
            {
                await ArchivedAsync();
                begun = (await archive.BasesAsync(default))[0].At;
                for (int day = 0; day < Days; day++)
                {
                    // Where bases fall decides what they store again, so the archiver sees only the ends of days.
                    await clock.HoldAsync();
                    time.Skip(TimeSpan.FromDays(1));
                    await WriteAsync(changes, _ => areWhole ? Filled((uint)random.Next(among)) : Changed((uint)random.Next(among)));
                    await ArchivedAsync();
                }
            }
            finally
            {
                clock.Release();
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
                var segment = volume.Server(0).Host.Segments[0];
                await writer.UntilApplied([0]);
                segment.FlushNow();
                await Wait.UntilAsync("all to be archived", () => segment.Archive!.State is { IsWriter: true } s && s.End == writer.End);
                Date();
                clock.Release();
                var (newest, quietSince) = (0UL, clock.Turns);
                await Wait.UntilAsync("the bases that are due", async () =>
                {
                    int turns = clock.Turns;
                    bool isWriting = (await ListAsync(volume, 0)).Count > 0;
                    ulong now = segment.Archive!.State.Base;
                    (newest, quietSince) = (now, isWriting || now == 0 || now != newest ? clock.Turns : quietSince);
                    return turns >= quietSince + QuietTurns;
                });
                Date();
            }

            // The store has the machine's dates.
            void Date()
            {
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

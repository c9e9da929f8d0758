using Redoubt.Protocol;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Volumes;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>A disk that flips bits in all files of a copy while it serves: nothing wrong is returned, and everything is repaired.</summary>
[Full]
public sealed class FlipTests
{
    private const int Pages = 300;
    private static readonly int[] All = [0, 1, 2];
    private static readonly RelFileLocator Table = new(1663, 5, 16384);

    [Fact]
    public async Task Random_bytes_flipped_in_all_files_of_a_copy_are_never_served_and_all_repaired()
    {
        int flips = Tier.IsSoak ? 1000 : 100, seed = TestSeed.Take();
        var random = new Random(seed);
        await using var volume = await TestVolume.StartAsync(3, change: o => o with
        {
            ScrubBytesPerSecond = o.Index == 0 ? 1L << 30 : 0,
            LogFileBytes = 1 << 18,
            LogRetentionBytes = 4 << 20,
            QuarantineAfter = 0,
        });
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync(All);
        var fills = new byte[Pages];
        for (int i = 0; i < 3 * Pages; i++)
        {
            await WriteAsync(writer, fills, i % Pages, (byte)random.Next(1, 255));
        }

        await writer.UntilAcked(All, writer.End);
        await TellAsync(writer);
        var segment = volume.Server(0).Host.Segments[0];
        await volume.UntilAppliedAsync(0, writer.End);
        segment.FlushNow();
        int wrong = 0, served = 0;
        for (int flip = 0; flip < flips; flip++)
        {
            Flip(volume.DataDir(0), random);
            if (flip % 10 == 0)
            {
                await WriteAsync(writer, fills, random.Next(Pages), (byte)random.Next(1, 255));
                await writer.UntilAcked([1, 2], writer.End);
                await TellAsync(writer);
            }

            int block = random.Next(Pages);
            if (await TryReadAsync(segment, writer, block) is { } page)
            {
                served++;
                wrong += page[100] == fills[block] && page[8000] == fills[block] ? 0 : 1;
            }
        }

        Assert.Equal(0, wrong);
        Assert.True(served > 0);

        // Two rounds of the scrub in a row that find nothing, and a start that finds nothing.
        double found = -1;
        int quiet = 0;
        await Wait.UntilAsync(
            "the scrub to find no more damage",
            async () =>
            {
                await RoundAsync(volume);
                await TellAsync(writer);
                segment = volume.Server(0).Host.Segments[0];
                double now = segment.Metrics.CorruptionFound;
                quiet = now == found && await volume.StateAsync(0) is { State: "complete" } s && s.Scl == writer.End ? quiet + 1 : 0;
                found = now;
                return quiet == 2;
            },
            patience: TestVolume.BackgroundPatience,
            describe: async () => $"found {found}, {await volume.StateAsync(0)}");

        TestContext.Current.SendDiagnosticMessage($"{flips} flips, {served} pages served, found {found}, repaired {segment.Metrics.CorruptionRepaired}");
        await volume.StopAsync(0);
        await volume.StartAsync(0);
        segment = volume.Server(0).Host.Segments[0];
        Assert.Equal(0, segment.Metrics.CorruptionFound);
        Assert.Equal(writer.End, (await volume.StateAsync(0)).Scl);
        await writer.ConnectAsync(0);
        await TellAsync(writer);
        await volume.UntilAppliedAsync(0, writer.End);
        await volume.StopAsync(1);
        await volume.StopAsync(2);
        for (int block = 0; block < Pages; block++)
        {
            // From its own rows: nobody else is there.
            byte[] page = (await TryReadAsync(segment, writer, block))!;
            Assert.Equal((fills[block], fills[block]), (page[100], page[8000]));
        }
    }

    private static async Task WriteAsync(TestWriter writer, byte[] fills, int block, byte fill)
    {
        fills[block] = fill;
        await writer.SendAsync(All, writer.Frame(TestRecords.FullPage(new PageKey(Table, Fork.Main, (uint)block), TestRecords.Page(fill))));
    }

    /// <summary>Everything is durable, and nobody reads older versions.</summary>
    private static async Task TellAsync(TestWriter writer)
    {
        writer.Vdl = writer.End;
        foreach (int i in All)
        {
            await writer.HeartbeatAsync(i, horizon: writer.End);
        }
    }

    /// <summary>A whole round of the scrub over log and rows.</summary>
    private static Task RoundAsync(TestVolume volume)
    {
        var segment = volume.Server(0).Host.Segments[0];
        long round = segment.ScrubRounds;
        return Wait.UntilAsync(
            "a round of the scrub", () => segment.ScrubRounds >= round + 2, () => segment.ScrubRounds, TestVolume.BackgroundPatience);
    }

    private static async Task<byte[]?> TryReadAsync(Segment segment, TestWriter writer, int block)
    {
        byte[] page = new byte[PageRedo.PageSize], found = new byte[1];
        try
        {
            await segment.ReadPagesAsync(new ReadAt(1, writer.End, writer.End), new[] { new PageKey(Table, Fork.Main, (uint)block) }, page, found, Wait.Token());
            return found[0] == 1 ? page : new byte[PageRedo.PageSize];
        }
        catch (Exception e) when (e is Storage.Chain.SegmentNotReadyException or Storage.Pages.StoreCorruptException or HorizonException)
        {
            return null; // a compute asks another copy
        }
    }

    private static void Flip(string folder, Random random)
    {
        string[] files = [.. Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Where(f => Path.GetFileName(f) is not ("lock" or "LOCK" or "ballast"))];
        string path = files[random.Next(files.Length)];
        try
        {
            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
            long length = RandomAccess.GetLength(file);
            if (length > 0)
            {
                byte[] one = new byte[1];
                long at = random.NextInt64(length);
                RandomAccess.Read(file, one, at);
                one[0] ^= (byte)(1 << random.Next(8));
                RandomAccess.Write(file, one, at);
            }
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            // It was removed in this moment.
        }
    }
}

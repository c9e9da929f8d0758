using System.Diagnostics;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>A page store whose folder cannot be written for a moment goes on by itself.</summary>
public sealed class StoreFailureTests
{
    private static readonly RelFileLocator Table = new(1663, 5, 16384);

    [Fact]
    public async Task A_store_whose_flush_failed_is_opened_again_and_has_everything()
    {
        Assert.SkipUnless(Environment.UserName == "root" && CanForbid(Path.GetTempPath()), "making a folder immutable needs root and a file system that can");
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync([0]);
        await AppendAsync(writer, 1);
        await volume.UntilAppliedAsync(0, writer.End);
        var segment = volume.Server(0).Host.Segments[0];
        segment.FlushNow();
        await AppendAsync(writer, 2);
        await volume.UntilAppliedAsync(0, writer.End);

        segment.FlushNow();
        await AppendAsync(writer, 4);
        await volume.UntilAppliedAsync(0, writer.End);
        string folder = Assert.Single(Directory.GetDirectories(volume.DataDir(0), "pages-*", SearchOption.AllDirectories));
        Forbid(folder, "+i");
        try
        {
            Assert.Throws<RocksDbException>(segment.FlushNow);
            await AppendAsync(writer, 3); // is acknowledged: the log is not there
            await TestVolume.Until(async () => (await volume.StateAsync(0)).State == "failed", "the failure to be told");
        }
        finally
        {
            Forbid(folder, "-i");
        }

        // Sooner than the minute after which an apply that has failed for good is tried again.
        await TestVolume.Until(
            async () => await volume.StateAsync(0) is { State: "complete" } s && s.Applied == writer.End,
            "everything goes on",
            TimeSpan.FromSeconds(10));
        segment.FlushNow();
        for (byte i = 1; i <= 3; i++)
        {
            byte[] page = new byte[PageRedo.PageSize], found = new byte[1];
            await segment.ReadPagesAsync(new ReadAt(1, writer.End, writer.End), new[] { Key(i) }, page, found, CancellationToken.None);
            Assert.Equal((1, i), (found[0], page[100]));
        }
    }

    private static PageKey Key(byte block) => new(Table, Fork.Main, block);

    private static async Task AppendAsync(TestWriter writer, byte block)
    {
        await writer.SendAsync(0, writer.Frame(TestRecords.FullPage(Key(block), TestRecords.Page(block))));
        await writer.UntilAcked(0, writer.End);
        await writer.TellDurableAsync(0, writer.End);
    }

    private static bool CanForbid(string parent)
    {
        string folder = Directory.CreateDirectory(Path.Combine(parent, "redoubt-immutable-" + Guid.NewGuid().ToString("N")[..12])).FullName;
        bool can = Chattr(folder, "+i") && Chattr(folder, "-i");
        Directory.Delete(folder);
        return can;
    }

    private static void Forbid(string folder, string how) => Assert.True(Chattr(folder, how));

    private static bool Chattr(string folder, string how)
    {
        using var process = Process.Start(new ProcessStartInfo("chattr", [how, folder]) { RedirectStandardError = true })!;
        process.WaitForExit();
        return process.ExitCode == 0;
    }
}

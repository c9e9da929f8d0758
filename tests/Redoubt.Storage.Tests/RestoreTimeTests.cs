using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Control.Restores;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>What keeps a restore short, and what a long one shows.</summary>
[Full]
public sealed class RestoreTimeTests : IDisposable
{
    private const uint FirstXid = 1000;
    private static readonly int[] One = [0];
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-restore-time-").FullName;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    private ArchiveOptions Options => new($"file://{_folder}/archive") { Every = TimeSpan.FromMilliseconds(10) };

    public void Dispose()
    {
        _http.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task The_writer_merges_small_objects_and_says_how_long_a_restore_takes()
    {
        var options = Options with { MergeRunLength = 4, MergeGrace = TimeSpan.Zero };
        await using var volume = await TestVolume.StartAsync(1, change: o => o with { Archive = options });
        await using var writer = await BeginAsync(volume);
        var archive = Open(volume);
        await CommitAsync(volume, writer, 30);
        await TestVolume.Until(async () => await archive.LogAsync(0, 0, default).CountAsync() < 18, "small objects are merged");

        var http = volume.Server(0).HttpEndpoint;
        var report = await _http.GetFromJsonAsync(new Uri(http, "status"), StatusJson.Storage);
        Assert.True(report!.Segments[0].Archive!.EstimatedRestoreSeconds > 0);
        string metrics = await _http.GetStringAsync(new Uri(http, "metrics"));
        Assert.Contains("redoubt_storage_archive_restore_estimate_seconds{", metrics, StringComparison.Ordinal);

        // Without a grace period, a listing that meets a merge may see neither the small objects nor the merged one.
        await volume.StopAsync(0);
        Assert.Empty((await new ArchiveCheck(archive, (_, _) => { }).RunAsync(default)).Problems);
        var point = await new RestorePlanner(archive).EndAsync(default);
        await RestoredHasAsync(RestoreFile(archive, point.Base.At, point.At), point.At, 30);
    }

    [Fact]
    public async Task A_base_is_due_by_the_count_of_log_objects()
    {
        await using var volume = await TestVolume.StartAsync(1, change: o => o with { Archive = Options with { BaseObjects = 5 } });
        await using var writer = await BeginAsync(volume);
        ulong first = writer.End;
        await CommitAsync(volume, writer, 20);
        await TestVolume.Until(() => Task.FromResult(volume.Server(0).Host.Segments[0].Archive!.State.Base > first), "another base");
    }

    [Fact]
    public async Task A_restore_answers_probes_with_its_progress_and_resumes_where_it_was_stopped()
    {
        const int Commits = 400, Stalled = 300;
        var pieces = new List<LogObject>();
        VolumeArchive archive;
        await using (var source = await TestVolume.StartAsync(1, change: o => o with { Archive = Options }))
        {
            await using var writer = await BeginAsync(source);
            await source.StopAsync(0);
            archive = Open(source);
            for (uint i = 0; i < Commits; i++)
            {
                ulong from = writer.End;
                byte[] frame = Frame(writer, TestRecords.Commit(FirstXid + i));
                pieces.Add(new LogObject(0, from, writer.End, writer.End, 0));
                await archive.PutLogAsync(pieces[^1], frame, default);
            }
        }

        string file = RestoreFile(archive, pieces[0].From, pieces[^1].To);
        var listen = new IPEndPoint(IPAddress.Loopback, FreePorts.Take(1)[0]);
        using (File.Open($"{_folder}/archive/{archive.Volume}/{pieces[Stalled].Name}", FileMode.Open, FileAccess.ReadWrite, FileShare.None))
        {
            using var stop = new CancellationTokenSource();
            var options = TestOptions.Of($"{_folder}/data") with { RestoreFile = file, HttpListen = listen };
            var starting = StorageServer.StartAsync(options, stop.Token);
            StorageReport? report = null;
            await TestVolume.Until(async () => (report = await StatusAsync(listen))?.Seeding?.Problem is not null, "the restore stalls");
            Assert.Equal((ProcessStates.Restoring, 100 * Stalled / Commits), (report!.State, report.Seeding!.Percent));
            Assert.Contains(pieces[Stalled].Name, report.Seeding.Describe(), StringComparison.Ordinal);
            Assert.Equal(HttpStatusCode.OK, (await _http.GetAsync($"http://{listen}/healthz")).StatusCode);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, (await _http.GetAsync($"http://{listen}/readyz")).StatusCode);
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => starting);
        }

        // A restore that began again would miss these.
        await Task.WhenAll(pieces.Take(Stalled - 1).Select(p => archive.DeleteAsync(p.Name, default)));
        await RestoredHasAsync(file, pieces[^1].To, Commits);
    }

    [Fact]
    public async Task A_SIGTERM_between_the_end_of_a_restore_and_the_start_is_not_lost()
    {
        await using var source = await TestVolume.StartAsync(1, change: o => o with { Archive = Options });
        await using var writer = await BeginAsync(source);
        await source.StopAsync(0);
        var archive = Open(source);
        ulong from = writer.End;
        byte[] frame = Frame(writer, TestRecords.Commit(FirstXid));
        var piece = new LogObject(0, from, writer.End, writer.End, 0);
        await archive.PutLogAsync(piece, frame, default);

        int[] ports = FreePorts.Take(2);
        var listen = new IPEndPoint(IPAddress.Loopback, ports[1]);
        var start = new ProcessStartInfo("dotnet", [Path.Combine(AppContext.BaseDirectory, "Redoubt.Storage.dll")]);
        StartupTests.Configure(start, $"{_folder}/data", ports);
        start.Environment["REDOUBT_RESTORE_FILE"] = RestoreFile(archive, piece.From, piece.To);
        using var stall = File.Open($"{_folder}/archive/{archive.Volume}/{piece.Name}", FileMode.Open, FileAccess.Write, FileShare.None);
        using var process = Process.Start(start)!;
        try
        {
            await TestVolume.Until(async () => (await StatusAsync(listen))?.Seeding?.Problem is not null, "the restore stalls");

            // The restore's server closes the idle connection when it begins to stop, and then waits for the unfinished request.
            using var idle = new Socket(SocketType.Stream, ProtocolType.Tcp);
            using var busy = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await idle.ConnectAsync(listen);
            await busy.ConnectAsync(listen);
            await busy.SendAsync("GET /healthz HTTP/1.1\r\n"u8.ToArray());
            await stall.DisposeAsync();
            await Wait.ForAsync("the end of the restore, by FIN or RST", Task.WhenAny(idle.ReceiveAsync(new byte[1])));
            Assert.True(ProcessTree.Signal(process.Id, ProcessTree.Terminate));

            await Wait.ForAsync("the process to end", process.WaitForExitAsync());
            Assert.Equal(0, process.ExitCode);
        }
        finally
        {
            process.Kill();
            await process.WaitForExitAsync();
        }
    }

    private static byte[] Frame(TestWriter writer, byte[] record) => writer.Frame(record, WalAddress.Align8((ulong)record.Length));

    /// <summary>A volume whose archive has a base at the end of its log.</summary>
    private static async Task<TestWriter> BeginAsync(TestVolume volume)
    {
        var writer = new TestWriter(volume, 1);
        await writer.OpenAsync(One);
        await ArchiveAsync(volume, writer, TestRecords.ZeroCommitLog(0));
        await TestVolume.Until(() => Task.FromResult(volume.Server(0).Host.Segments[0].Archive!.State.Base > 0), "a base");
        return writer;
    }

    /// <summary>Each in an object of its own.</summary>
    private static async Task CommitAsync(TestVolume volume, TestWriter writer, uint count)
    {
        for (uint i = 0; i < count; i++)
        {
            await ArchiveAsync(volume, writer, TestRecords.Commit(FirstXid + i));
        }
    }

    private static async Task ArchiveAsync(TestVolume volume, TestWriter writer, byte[] record)
    {
        await writer.SendAsync(0, Frame(writer, record));
        await writer.UntilAcked(0, writer.End);
        writer.Vdl = writer.End;
        await writer.TellDurableAsync(0, writer.End);
        await TestVolume.Until(() => Task.FromResult(volume.Server(0).Host.Segments[0].Archive!.State.End == writer.End), "archived");
    }

    private VolumeArchive Open(TestVolume volume) => new(ObjectStores.Open(Options.Url), new ObjectSeal(), volume.Volume);

    private string RestoreFile(VolumeArchive archive, ulong from, ulong to)
    {
        string file = Path.Combine(_folder, "restore.json");
        File.WriteAllText(file, RestoreDocument.FromArchive(archive.Volume, new ArchivePoint(Options.Url, null, from, to)).ToJson());
        return file;
    }

    private async Task<StorageReport?> StatusAsync(IPEndPoint listen)
    {
        try
        {
            return await _http.GetFromJsonAsync($"http://{listen}/status", StatusJson.Storage);
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private async Task RestoredHasAsync(string file, ulong at, int commits)
    {
        await using var restored = await TestVolume.StartAsync(1, change: o => o with { RestoreFile = file, DataDir = $"{_folder}/data" });
        await using var writer = new TestWriter(restored, 1);
        await writer.OpenAsync(One, above: at, groupEnd: at);
        byte[] page = (await PageTests.ReadAsync(restored, 0, writer, at, PageKey.Slru(Fork.SlruXact, 0)))!;
        var committed = Enumerable.Range(0, 2 * (int)FirstXid).Where(xid => ((page[xid / 4] >> (xid % 4 * 2)) & 3) == 1);
        Assert.Equal(Enumerable.Range((int)FirstXid, commits), committed);
    }
}

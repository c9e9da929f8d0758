using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Redoubt.Local.Children;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Storage.LogFiles;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

[Full]
public sealed class StartupTests
{
    [Theory]
    [InlineData("REDOUBT_VOLUME", "x", "UUID")]
    [InlineData("REDOUBT_VOLUME", null, "REDOUBT_VOLUME")]
    [InlineData("REDOUBT_COPIES", "5", "5 copies")]
    [InlineData("REDOUBT_READ_QUORUM", "1", "unsafe")]
    [InlineData("REDOUBT_MAX_OPEN_BRANCHES", "3", "16 to 4096")]
    [InlineData("REDOUBT_INDEX", "3", "0 to 2")]
    [InlineData("REDOUBT_LISTEN", "nonsense", "host:port")]
    [InlineData("REDOUBT_SEGMENTS", "storage-0=http://a:1", "names 1")]
    [InlineData("REDOUBT_PG_VERSION", "16", "17 to 19")]
    [InlineData("REDOUBT_TLS", null, "REDOUBT_TLS=off")]
    [InlineData("REDOUBT_TLS", "yes", "on or off")]
    [InlineData("REDOUBT_TLS", "on", "REDOUBT_TLS_DIR is not set")]
    [InlineData("REDOUBT_TLS_DIR", "/nonexistent", "set one of the two")]
    [InlineData("REDOUBT_SEGMENTS", "storage-0=https://a:1,storage-1=http://b:2,storage-2=http://c:3", "write http://")]
    public void A_wrong_setting_is_one_clear_sentence(string key, string? value, string says)
    {
        var good = new Dictionary<string, string?>
        {
            ["REDOUBT_NAME"] = "storage-0",
            ["REDOUBT_VOLUME"] = Guid.NewGuid().ToString(),
            ["REDOUBT_DATA_DIR"] = "/tmp/none",
            ["REDOUBT_HTTP_LISTEN"] = "127.0.0.1:0",
            ["REDOUBT_LISTEN"] = "127.0.0.1:0",
            ["REDOUBT_COPIES"] = "3",
            ["REDOUBT_TLS"] = "off",
            ["REDOUBT_INDEX"] = "0",
            ["REDOUBT_SEGMENTS"] = "storage-0=http://127.0.0.1:1,storage-1=http://127.0.0.1:2,storage-2=http://127.0.0.1:3",
        };
        var options = StorageOptions.Read(["--log-file-mb", "2", "--zone=b"], k => good.GetValueOrDefault(k));
        Assert.Equal((2 << 20, "b", 2), (options.LogFileBytes, options.Zone, options.Shape.WriteQuorum));
        good[key] = value;
        var error = Assert.Throws<ConfigurationException>(() => StorageOptions.Read([], k => good.GetValueOrDefault(k)));
        Assert.Contains(says, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', error.Message);
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData("s3://backups?endpoint=http://127.0.0.1:1&region=none&credentials=/nowhere", true)] // whose certificate is anybody's
    public async Task The_authorities_of_the_machine_are_read_only_by_who_may_need_them(string? archive, bool areRead)
    {
        await using var volume = await TestVolume.StartAsync(copies: 1, tls: true);
        await volume.StopAsync(0);
        string authorities = Path.Combine(volume.DataDir(0), "authorities"), last = Path.Combine(volume.DataDir(0), "last");
        File.WriteAllText(authorities, "none");
        File.WriteAllText(last, "read after the start");
        var read = new ConcurrentBag<string>();
        using var watcher = new FileSystemWatcher(volume.DataDir(0)) { NotifyFilter = NotifyFilters.LastAccess, EnableRaisingEvents = true };
        watcher.Changed += (_, e) => read.Add(e.FullPath);
        int[] ports = FreePorts.Take(2);
        var start = new ProcessStartInfo("dotnet", [Path.Combine(AppContext.BaseDirectory, "Redoubt.Storage.dll")]) { RedirectStandardError = true };
        Configure(start, volume.DataDir(1), ports);
        start.Environment["REDOUBT_VOLUME"] = volume.Volume;
        start.Environment["REDOUBT_TLS"] = "on";
        start.Environment["REDOUBT_TLS_DIR"] = volume.Options(0).Tls!.Folder;
        start.Environment["REDOUBT_SEGMENTS"] = $"storage-0=https://127.0.0.1:{ports[0]}";
        start.Environment["REDOUBT_ARCHIVE"] = archive;
        start.Environment["SSL_CERT_FILE"] = authorities;
        using var process = Process.Start(start)!;
        try
        {
            using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(5) };
            await TestVolume.Until(() => AnswersAsync(http, new Uri($"http://127.0.0.1:{ports[1]}/metrics")), "it starts");
            File.ReadAllText(last);
            await TestVolume.Until(() => Task.FromResult(read.Contains(last)), "all reads are told");
            Assert.Equal(areRead, read.Contains(authorities));
        }
        finally
        {
            process.Kill();
            await process.WaitForExitAsync();
        }
    }

    /// <summary>As the process of a user that may open few files: connections do not take the last ones, and are accepted again afterwards.</summary>
    [Fact]
    public async Task A_process_without_descriptors_left_accepts_again_when_some_are_free()
    {
        string folder = Directory.CreateTempSubdirectory("redoubt-descriptors-").FullName;
        int[] ports = FreePorts.Take(2);
        var start = new ProcessStartInfo(
            "prlimit", ["--nofile=280", "dotnet", Path.Combine(AppContext.BaseDirectory, "Redoubt.Storage.dll")])
        { RedirectStandardError = true };
        Configure(start, folder, ports);
        using var process = Process.Start(start)!;
        var said = new ConcurrentQueue<string>();
        process.ErrorDataReceived += (_, line) => said.Enqueue(line.Data ?? "");
        process.BeginErrorReadLine();
        var sockets = new List<Socket>();
        try
        {
            using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(5) }; // one that knocks too early may be kept waiting
            var metrics = new Uri($"http://127.0.0.1:{ports[1]}/metrics");
            await TestVolume.Until(() => AnswersAsync(http, metrics), "it starts");
            await TestVolume.Until(() => IsWellAsync(ports[0]), "it is well");

            // Streams that are served keep their descriptors. Silent connections would give theirs to each other.
            while (TryOpenPageStream(ports[0], start.Environment["REDOUBT_VOLUME"]!) is { } stream)
            {
                sockets.Add(stream);
            }

            await AcceptsBackOffAsync(process, ports, sockets);
            Assert.False(process.HasExited);
            Assert.InRange(Directory.GetFiles($"/proc/{process.Id}/fd").Length, 230, 270);
            await Wait.UntilAsync(
                "the failure to be logged", () => said.Any(line => line.Contains("no connection can be accepted now", StringComparison.Ordinal)));
            sockets.ForEach(s => s.Dispose());
            await TestVolume.Until(() => AnswersAsync(http, metrics), "it answers again");
            await TestVolume.Until(() => IsWellAsync(ports[0]), "it is well again");
            Assert.False(process.HasExited);
        }
        finally
        {
            sockets.ForEach(s => s.Dispose());
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
            Directory.Delete(folder, recursive: true);
        }

        static async Task<bool> IsWellAsync(int port)
        {
            using var channel = Grpc.Net.Client.GrpcChannel.ForAddress($"http://127.0.0.1:{port}");
            try
            {
                var state = await new Redoubt.Protocol.V1.SegmentService.SegmentServiceClient(channel).GetProcessStateAsync(new());
                return state.Segments.Count == 1 && state.Segments[0].Joined;
            }
            catch (Grpc.Core.RpcException)
            {
                return false; // the descriptors are not free yet
            }
        }
    }

    [Fact]
    public async Task A_data_directory_in_use_is_refused()
    {
        await using var volume = await TestVolume.StartAsync(1);
        var error = await Assert.ThrowsAsync<LogFormatException>(() => StorageServer.StartAsync(volume.Options(0)));
        Assert.Contains("in use", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_port_in_use_is_refused()
    {
        await using var volume = await TestVolume.StartAsync(1);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var options = volume.Options(0) with { DataDir = volume.DataDir(0) + "-other", Listen = (IPEndPoint)listener.LocalEndpoint };
        var error = await Assert.ThrowsAnyAsync<IOException>(() => StorageServer.StartAsync(options));
        Assert.Contains("in use", error.Message, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task Anothers_newer_and_damaged_directories_are_refused()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using (var writer = new TestWriter(volume, 1))
        {
            await writer.OpenAsync([0]);
        }

        await volume.StopAsync(0);
        await Refused(volume.Options(0) with { Volume = Guid.NewGuid().ToString("D") }, "belongs to volume");
        string file = Path.Combine(volume.DataDir(0), "group-0", "segment");
        byte[] good = await File.ReadAllBytesAsync(file);
        await File.WriteAllTextAsync(file, "redoubt-segment 99 00000000\n{}");
        await Refused(volume.Options(0), "newer");
        byte[] damaged = [.. good];
        damaged[^5] ^= 1;
        await File.WriteAllBytesAsync(file, damaged);
        await Refused(volume.Options(0), "damaged");
        File.Delete(file);
        await Refused(volume.Options(0), "epoch state is lost");
        await File.WriteAllBytesAsync(file, good);
        await volume.StartAsync(0);
        Assert.Equal(1UL, (await volume.StateAsync(0)).Epoch);

        static async Task Refused(StorageOptions options, string says)
        {
            var error = await Assert.ThrowsAsync<LogFormatException>(() => StorageServer.StartAsync(options));
            Assert.Contains(says, error.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_partitioned_copy_catches_up_when_it_is_healed()
    {
        await using var volume = await TestVolume.StartAsync(3, change: o => o with { Drills = true });
        using var http = new HttpClient();
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync([0, 1, 2]);
        await writer.SendAsync([0, 1, 2], writer.Frame([1]));
        await writer.UntilAcked([0, 1, 2], writer.End);
        (await http.PostAsync(new Uri(volume.Server(2).HttpEndpoint, "drill/partition"), null)).EnsureSuccessStatusCode();
        await writer.Ended(2);
        await writer.SendAsync([0, 1], writer.Frame([2]));
        await writer.UntilAcked([0, 1], writer.End);
        await Assert.ThrowsAsync<Grpc.Core.RpcException>(() => volume.StateAsync(2));
        Assert.Contains("\"group\":0", await http.GetStringAsync(new Uri(volume.Server(2).HttpEndpoint, "status")), StringComparison.Ordinal);
        (await http.PostAsync(new Uri(volume.Server(2).HttpEndpoint, "drill/heal"), null)).EnsureSuccessStatusCode();
        await TestVolume.Until(async () => (await volume.StateAsync(2)).Scl == writer.End, "caught up");
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync(new Uri(volume.Server(2).HttpEndpoint, "readyz"))).StatusCode);
    }

    /// <summary>
    /// Has a crowd wait at both ports of a process without descriptors. A failed accept closes the connection that it took, and at most
    /// one more that gives way, so closed connections count the attempts. Load only makes attempts rarer and sleeps longer.
    /// </summary>
    private static async Task AcceptsBackOffAsync(Process process, int[] ports, List<Socket> sockets)
    {
        const int Crowd = 300, Counted = 40, BackOffMs = 50;
        string acceptThread = Directory.GetDirectories($"/proc/{process.Id}/task").First(task => NameOf(task) == "accept");
        var clock = Stopwatch.StartNew();
        var (used, runnable) = (process.TotalProcessorTime, RunnableTime(acceptThread));
        var crowds = Array.ConvertAll(ports, port => Enumerable.Range(0, Crowd).Select(_ => RawStream.Connect(port)).ToList());
        sockets.AddRange(crowds.SelectMany(crowd => crowd));
        int[] Closed() => Array.ConvertAll(crowds, crowd => crowd.Count(s => s.Poll(0, SelectMode.SelectRead)));
        int[] closed = await Wait.ForAsync("failed accepts", () => Task.FromResult(Closed()), c => c.Min() >= Counted, c => c.Sum());
        Assert.All(closed, count => Assert.InRange(count, Counted, 2 * ((clock.ElapsedMilliseconds / BackOffMs) + 2)));

        // A thread that spins is always running or waiting for a CPU, however little CPU time it gets.
        runnable = RunnableTime(acceptThread) - runnable;
        var asleep = clock.Elapsed - runnable;
        Assert.True(asleep.TotalMilliseconds > Counted / 2 * BackOffMs / 2, $"the accept thread slept {asleep} of {clock.Elapsed}");
        process.Refresh();
        Assert.InRange(process.TotalProcessorTime - used, TimeSpan.Zero, 0.75 * clock.Elapsed);

        static string? NameOf(string task)
        {
            try
            {
                return File.ReadAllText(Path.Combine(task, "comm")).TrimEnd();
            }
            catch (IOException)
            {
                return null; // it has ended
            }
        }

        // The first two fields are nanoseconds on a CPU and in a run queue.
        static TimeSpan RunnableTime(string task) => TimeSpan.FromMicroseconds(
            File.ReadAllText(Path.Combine(task, "schedstat")).Split(' ')[..2].Sum(ns => long.Parse(ns, CultureInfo.InvariantCulture)) / 1000);
    }

    /// <summary>A page stream that has had an answer; null: the process has closed it instead.</summary>
    private static Socket? TryOpenPageStream(int port, string volume)
    {
        byte[] request = new byte[PageStream.RequestHeaderLength + PageKey.EncodedLength];
        PageStream.WriteRequest(request, new PageStreamRequest(1, 1, 0, 0, default), PageKey.EncodedLength);
        var socket = RawStream.Connect(port);
        try
        {
            socket.Send([.. new StreamHello(PageStream.Magic, volume, 0, 1).Encode(), .. request]);
            if (RawStream.Receive(socket, new byte[1]) > 0)
            {
                return socket;
            }
        }
        catch (SocketException)
        {
            // It was closed with the request unread.
        }

        socket.Dispose();
        return null;
    }

    internal static void Configure(ProcessStartInfo start, string folder, int[] ports)
    {
        foreach (var (key, value) in new Dictionary<string, string>
        {
            ["REDOUBT_NAME"] = "storage-0",
            ["REDOUBT_VOLUME"] = Guid.NewGuid().ToString(),
            ["REDOUBT_DATA_DIR"] = folder,
            ["REDOUBT_INDEX"] = "0",
            ["REDOUBT_ISSUER_FILE"] = Path.Combine(folder, "membership"),
            ["REDOUBT_COPIES"] = "1",
            ["REDOUBT_TLS"] = "off",
            ["REDOUBT_PG_VERSION"] = "17",
            ["REDOUBT_LISTEN"] = $"127.0.0.1:{ports[0]}",
            ["REDOUBT_HTTP_LISTEN"] = $"127.0.0.1:{ports[1]}",
            ["REDOUBT_SEGMENTS"] = $"storage-0=http://127.0.0.1:{ports[0]}",
        })
        {
            start.Environment[key] = value;
        }
    }

    private static async Task<bool> AnswersAsync(HttpClient http, Uri uri)
    {
        try
        {
            return (await http.GetAsync(uri)).IsSuccessStatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return false;
        }
    }
}

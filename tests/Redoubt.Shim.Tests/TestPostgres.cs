using System.Diagnostics;
using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Local.Children;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;
using Redoubt.Processes.PageMaps;

namespace Redoubt.Shim.Tests;

/// <summary>A stock PostgreSQL in a folder of its own, started with or without the shim.</summary>
internal sealed partial class TestPostgres : IAsyncDisposable
{
    private readonly OsAccount _account = OsAccount.ForPostgres();
    private readonly StringWriter _log = new();
    private Process? _process;

    private TestPostgres(string bin, string folder)
    {
        Bin = bin;
        Folder = folder;
    }

    /// <summary>The folder of the program that the next start runs.</summary>
    public string Bin { get; set; }

    public string Folder { get; }

    public string Data => Path.Combine(Folder, "data");

    /// <summary>In these files, pages of zeros are absent for pgshim. All other pages are local.</summary>
    public HashSet<string> SparseFiles { get; } = [];

    public int Port { get; private set; }

    public string Log
    {
        get
        {
            lock (_log)
            {
                return _log.ToString();
            }
        }
    }

    public string ConnectionString(string database = "postgres") =>
        $"Host=127.0.0.1;Port={Port};Username=postgres;Database={database};Pooling=false;Timeout=600;Command Timeout=600";

    public static async Task<TestPostgres> InitializeAsync(int major) =>
        await CopyAsync(await PostgresBinaries.EnsureAsync(major), await InitDbTemplate.GetAsync(major));

    public async Task StartAsync(IReadOnlyDictionary<string, string>? environment = null, params string[] settings) =>
        Assert.True(await TryStartAsync(environment, settings), $"PostgreSQL did not start:\n{Log}");

    /// <summary>False if it ends before it accepts connections.</summary>
    public async Task<bool> TryStartAsync(IReadOnlyDictionary<string, string>? environment = null, params string[] settings)
    {
        Port = FreePorts.Take(1)[0];
        string[] command =
        [
            .. _account.Prefix(), Path.Combine(Bin, "postgres"), "-D", Data, "-p", $"{Port}", "-c", "listen_addresses=127.0.0.1", "-k", "",
            "-c", "fsync=off", "-c", "shared_buffers=24MB", "-c", "max_connections=20", "-c", "restart_after_crash=off", "-c", "max_prepared_transactions=5", .. settings.SelectMany(s => new[] { "-c", s }),
        ];
        var start = new ProcessStartInfo(command[0], command[1..]) { RedirectStandardError = true, RedirectStandardOutput = true, WorkingDirectory = Folder };
        foreach (var (name, value) in environment ?? new Dictionary<string, string>())
        {
            start.Environment[name] = value;
        }

        if (start.Environment.ContainsKey("REDOUBT_SHIM_SOCKET"))
        {
            start.Environment["REDOUBT_SHIM_MAP"] = MapPages();
        }

        _process = Process.Start(start)!;
        var ready = new TaskCompletionSource();
        void Take(object _, DataReceivedEventArgs line)
        {
            lock (_log)
            {
                _log.WriteLine(line.Data);
            }

            if (line.Data?.Contains("database system is ready to accept", StringComparison.Ordinal) == true)
            {
                ready.TrySetResult();
            }
        }

        _process.ErrorDataReceived += Take;
        _process.OutputDataReceived += Take;
        _process.BeginErrorReadLine();
        _process.BeginOutputReadLine();
        var exited = _process.WaitForExitAsync();
        return await Wait.ForAsync("PostgreSQL to start", Task.WhenAny(ready.Task, exited), describe: () => Task.FromResult(Log)) == ready.Task;
    }

    /// <summary>A fast shutdown.</summary>
    public Task StopAsync() => EndAsync(ProcessTree.Interrupt);

    /// <summary>An immediate shutdown (SIGQUIT), after which the next start recovers.</summary>
    public Task CrashAsync() => EndAsync(3);

    /// <summary>Makes the page map as an agent would, and returns its path.</summary>
    private string MapPages()
    {
        string path = Path.Combine(Folder, "map");
        using var map = PageMap.Create(path, 0, _account);
        var names = Directory.EnumerateFiles(Data, "*", SearchOption.AllDirectories).Select(file => Path.GetRelativePath(Data, file));
        foreach (string name in names.Where(name => Tracked().IsMatch(name)))
        {
            byte[] pages = File.ReadAllBytes(Path.Combine(Data, name));
            for (int block = 0; block < pages.Length / PageMap.PageSize; block++)
            {
                var page = pages.AsSpan(block * PageMap.PageSize, PageMap.PageSize);
                if (page.ContainsAnyExcept((byte)0) || !SparseFiles.Contains(name))
                {
                    map.Pin(FileId.Of(name), block, page);
                }
            }
        }

        return path;
    }

    private async Task EndAsync(int signal)
    {
        if (_process is { HasExited: false } process)
        {
            ProcessTree.Signal(process.Id, signal);
            await Wait.ForAsync("PostgreSQL to stop", process.WaitForExitAsync(), describe: () => Task.FromResult(Log));
        }

        _process?.Dispose();
        _process = null;
    }

    /// <summary>A copy of this stopped cluster.</summary>
    public Task<TestPostgres> CopyAsync() => CopyAsync(Bin, Data);

    /// <summary>A copy of this stopped cluster whose relation and SLRU files have their sizes but no data.</summary>
    public async Task<TestPostgres> CopySparseAsync()
    {
        var copy = await CopyAsync(Bin, Data);
        foreach (string file in Directory.EnumerateFiles(copy.Data, "*", SearchOption.AllDirectories))
        {
            if (Tracked().IsMatch(Path.GetRelativePath(copy.Data, file)))
            {
                using var handle = File.OpenHandle(file, FileMode.Open, FileAccess.ReadWrite);
                long size = RandomAccess.GetLength(handle);
                RandomAccess.SetLength(handle, 0);
                RandomAccess.SetLength(handle, size);
                copy.SparseFiles.Add(Path.GetRelativePath(copy.Data, file));
            }
        }

        return copy;
    }

    public async Task<object?> QueryAsync(string sql, string database = "postgres")
    {
        await using var connection = new NpgsqlConnection(ConnectionString(database));
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is { HasExited: false })
        {
            await StopAsync();
        }

        Directory.Delete(Folder, recursive: true);
    }

    private static async Task<TestPostgres> CopyAsync(string bin, string data)
    {
        var copy = new TestPostgres(bin, Directory.CreateTempSubdirectory("redoubt-shim-").FullName);
        var copied = await Tool.RunAsync("cp", ["-a", data, copy.Data]);
        Assert.True(copied.ExitCode == 0, copied.Error);
        NativeFile.ChangeOwner(copy.Folder, copy._account);
        return copy;
    }

    [GeneratedRegex(@"^(base/\d+/|global/|pg_tblspc/\d+/PG_[^/]+/\d+/)\d+(_fsm|_vm|_init)?(\.\d+)?$|^(pg_xact|pg_multixact/(offsets|members)|pg_commit_ts)/[0-9A-F]+$")]
    private static partial Regex Tracked();
}

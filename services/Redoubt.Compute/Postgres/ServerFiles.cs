using System.Globalization;
using System.Text;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Configuration;
using Redoubt.Control.Postgres;
using Redoubt.Postgres;
using Redoubt.Processes;
using Redoubt.Processes.PageMaps;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>The files around a data directory: configuration, the folder of sockets, the shim's lock table.</summary>
public sealed class ServerFiles
{
    /// <summary>Why a branch's tables cannot grow. Storage does not say which of the two it is.</summary>
    public const string BranchIsFull = "the branch has reached its size limit, or storage is low on space";

    /// <summary>Slots of the shim's lock table (64 bytes each).</summary>
    private const int LockSlots = 4096;

    /// <summary>A unix socket's path may have 107 bytes; the longest name in the folder is <c>.s.PGSQL.65535.lock</c>.</summary>
    private const int LongestSocketFolder = 80;

    /// <summary>A change stream's reader or a history command reads no page of a table twice, so more would only fill the disk.</summary>
    private const long ReaderDisk = 2L << 30;

    /// <summary>The page map's part of <c>/dev/shm</c>, which has 64 MiB in Docker, and of the memory limit.</summary>
    private const int MapShareOfSharedMemory = 4, MapShareOfMemory = 16;

    private const string InUse = "in-use";
    private const int ClearingPatienceMs = 2_000;

    /// <summary>A parameter that PostgreSQL does not know: only a server with pgshim, which reads nothing there, starts on this directory. In a folder that base backups leave out.</summary>
    private const string Guard = "pg_stat_tmp/redoubt.conf";
    private const string QueryIds = "compute_query_id";

    /// <summary>Left out as well: a stock server would run with <c>full_page_writes = off</c>, and look for the agent's folders.</summary>
    private const string OwnParameters = "pg_stat_tmp/agent.conf";

    private readonly ComputeOptions _options;
    private readonly OsAccount _account;
    private FileStream? _inUse;
    private PageMap? _map;
    private string? _walCompression;

    public ServerFiles(ComputeOptions options, OsAccount account)
    {
        _options = options;
        _account = account;
        string beside = Path.Combine(options.DataDir, "run");
        MemoryFolder = SharedMemory.FolderOfCompute(options.DataDir);

        // In unix_socket_directories and in a connection's host these would make a list, a port or a quotation of it.
        SocketFolder = Encoding.UTF8.GetByteCount(beside) <= LongestSocketFolder && beside.AsSpan().IndexOfAny(",:\"") < 0 ? beside : MemoryFolder;
        LogPipes = options.JsonLogs ? new LogPipes(SocketFolder) : null;
    }

    /// <summary>Prepared transactions that the volume holds at the start. PostgreSQL does not start with room for fewer.</summary>
    public PreparedLoad Prepared { get; set; }

    /// <summary>Why the subscriptions of a copy could not be disabled; null: they were, or need not be.</summary>
    public string? HoldFailure { get; set; }

    /// <summary>The id of a copy whose outbound connections pgshim refuses; null: it refuses none.</summary>
    public Guid? IsolatedCopy { get; set; }

    /// <summary>The <c>synchronous_standby_names</c> that was written last.</summary>
    public string StandbyNames { get; private set; } = "";

    /// <summary>The agent's sessions in this run.</summary>
    internal OwnSessions OwnSessions { get; } = new();

    /// <summary>Which of PostgreSQL's messages are left out of the log in this run.</summary>
    internal RoutineMessages Routine { get; } = new();

    /// <summary>Through which PostgreSQL's messages come when logs are JSON; null: over its standard error.</summary>
    public LogPipes? LogPipes { get; }

    /// <summary>Folder of PostgreSQL's own socket and the page server's.</summary>
    public string SocketFolder { get; }

    /// <summary>PostgreSQL's own socket.</summary>
    public string ServerSocket => Path.Combine(SocketFolder, string.Create(CultureInfo.InvariantCulture, $".s.PGSQL.{_options.Port}"));

    /// <summary>The page server's socket.</summary>
    public string PageSocket => Path.Combine(SocketFolder, "pages.sock");

    /// <summary>Where pgshim sends signals for the gateways' sessions. It looks for this name beside <see cref="PageSocket"/>.</summary>
    public string SignalSocket => Path.Combine(SocketFolder, "signals.sock");

    /// <summary>Where pgshim asks for the WAL that a logical decoder reads.</summary>
    public string WalSocket => Path.Combine(SocketFolder, "wal.sock");

    /// <summary>Decoders ask at <see cref="WalSocket"/> for the WAL below it; invalid: this server is no decoder.</summary>
    public Lsn DecodedLocallyFrom { get; set; }

    /// <summary>True when the postmaster says in its lock file that it accepts connections (line 8, <c>PM_STATUS_READY</c>, utils/pidfile.h).</summary>
    public bool SaysReady =>
        TextFile.TryRead(Path.Combine(_options.PgData, "postmaster.pid"))?.Contains("\nready", StringComparison.Ordinal) == true;

    /// <summary>Folder of the files that are memory: PostgreSQL's own, and what is shared with the shim; not on a disk, whose journal would make writers of the log wait,
    /// and which may be full.</summary>
    private string MemoryFolder { get; }

    private string Closed => Path.Combine(MemoryFolder, "pgshim.closed");

    /// <summary>The shim's lock table.</summary>
    public string Locks => Path.Combine(MemoryFolder, "pgshim.locks");

    /// <summary>The page in which PostgreSQL and the agent tell each other of the log.</summary>
    public string LogPage => Path.Combine(MemoryFolder, "pgshim.log");

    /// <summary>What the shim and the agent know together of the local disk.</summary>
    public string CachePage => Path.Combine(MemoryFolder, "pgshim.cache");

    /// <summary>Which pages of the data directory are local; from <see cref="Prepare"/> until <see cref="Release"/>.</summary>
    internal PageMap Map => _map ?? throw new InvalidOperationException("the shared memory is not prepared");

    private string MapFile => PageMap.PathOf(_options.DataDir);

    /// <summary>Where the shim reports which pages are in use.</summary>
    public string UsageRing => Path.Combine(MemoryFolder, "pgshim.usage");

    /// <summary>Where pgshim marks the pages whose records it skips; null: it skips none.</summary>
    public string? SkipMarks => _options is { IsReplica: true, SkipsRecords: true } ? Path.Combine(MemoryFolder, "pgshim.marks") : null;

    /// <summary>Where the log changed pages: for the life after a crash.</summary>
    public string ChangedPages => Path.Combine(MemoryFolder, "pages.changed");

    /// <summary>What the life before left, when it crashed and nobody else has written since; from <see cref="Prepare"/> on.</summary>
    internal LeftMemory? Left { get; private set; }

    /// <summary>What the folder may take of the disk; from <see cref="Prepare"/> on.</summary>
    internal DiskBudget? Budget { get; private set; }

    /// <summary>From <see cref="Prepare"/> on.</summary>
    internal CacheSetup ForCache => new(CachePage, Locks, Map, Budget!, DecodedLocallyFrom.IsValid, _account)
    {
        FileCache = MachineMemory.FileCacheBytes,
        MapBytes = Math.Min(
            NativeFile.Room(MemoryFolder).Size is > 0 and var size ? size / MapShareOfSharedMemory : long.MaxValue,
            (MachineMemory.LimitMib() << 20) / MapShareOfMemory ?? long.MaxValue),
    };

    /// <summary>What the shim reads at start.</summary>
    public IReadOnlyDictionary<string, string> Environment => new Dictionary<string, string>
    {
        ["LD_PRELOAD"] = _options.Shim,
        ["REDOUBT_SHIM_SOCKET"] = PageSocket,
        ["REDOUBT_SHIM_LOCKS"] = Locks,
        ["REDOUBT_SHIM_MAP"] = MapFile,
        // A replica writes no log of its own: nothing that it flushes waits for a quorum.
        ["REDOUBT_SHIM_LOG"] = _options.IsReplica ? "" : LogPage,
        ["REDOUBT_SHIM_CACHE"] = CachePage,
        ["REDOUBT_SHIM_USAGE"] = _options.WarmsCache ? UsageRing : "",
        ["REDOUBT_SHIM_MARKS"] = SkipMarks ?? "",
        ["REDOUBT_SHIM_WAL_SOCKET"] = WalSocket,
        ["REDOUBT_SHIM_WAL_FROM"] = DecodedLocallyFrom.Value.ToString(CultureInfo.InvariantCulture),
        ["REDOUBT_SHIM_NO_ROOM"] = _options.Branch is null ? "" : BranchIsFull,
        ["REDOUBT_SHIM_COPY"] = IsolatedCopy?.ToString("D") ?? "",
        ["REDOUBT_SHIM_PORT"] = _options.Port.ToString(CultureInfo.InvariantCulture),
        ["REDOUBT_SHIM_MEMORY"] = MemoryFolder,
        ["REDOUBT_SHIM_DATA"] = _options.PgData,
        ["REDOUBT_SHIM_DEFERRED"] = DeferredFiles.PathBeside(MapFile),
        ["REDOUBT_SHIM_TIMEOUT_MS"] = (_options.PageTimeoutMs + 5_000).ToString(CultureInfo.InvariantCulture),
    };

    /// <summary>Makes the folder of sockets and the shared memory, without what an earlier run left in them.</summary>
    /// <param name="epochBefore">Of the writer before; 0: there was none.</param>
    /// <exception cref="IOException">There is no room.</exception>
    public void Prepare(ulong epochBefore = 0)
    {
        _ = PrivateFiles.CreateFolder(_options.DataDir, _account);
        Left = LeftMemory.Read(ChangedPages, MapFile) is { } left && left.Epoch == epochBefore ? left : null;
        RemoveAbandonedMemory();
        Remake(MemoryFolder);
        if (SocketFolder != MemoryFolder)
        {
            Remake(SocketFolder);
        }

        // It gets its name when it is locked: another agent that starts meanwhile would take the folder for abandoned.
        string inUse = Path.Combine(MemoryFolder, InUse);
        _inUse = new FileStream(inUse + ".new", FileMode.CreateNew, FileAccess.ReadWrite, FileShare.None);
        _inUse.Write(Encoding.UTF8.GetBytes(_options.DataDir));
        _inUse.Flush();
        File.Move(inUse + ".new", inUse, overwrite: true);
        NativeFile.CreateZeroed(Locks, LockSlots * 64, _account);
        Budget = new DiskBudget(_options.DataDir, _options.DiskSizeFile, _options.DiskKeepFreePercent)
        {
            MostByDefault = _options is { ReaderSocket: null, Inspects: false } ? long.MaxValue : ReaderDisk,
        };
        NativeFile.CreateZeroed(CachePage, Cache.CachePage.Length, _account);
        _map = PageMap.Create(MapFile, Budget.Size, _account);
        long length = Cache.ChangedPages.LengthFor(Budget.Size);
        NativeFile.CreateZeroed(ChangedPages, length, _account);
        if (Left?.Changed.Length == length)
        {
            File.WriteAllBytes(ChangedPages, Left.Changed);
        }
        else
        {
            Left = null;
        }

        NativeFile.CreateZeroed(LogPage, Shipping.LogPage.Length, _account);
        if (_options.WarmsCache)
        {
            NativeFile.CreateZeroed(UsageRing, Warming.UsageRing.Length, _account);
        }
    }

    /// <summary>From now on new TCP connections get SQLSTATE 57P03 from pgshim; the agent gets in over the socket in its own folder.</summary>
    public void RefuseClients() => File.WriteAllBytes(Closed, []);

    /// <summary>Undoes <see cref="RefuseClients"/>.</summary>
    public void AdmitClients() => File.Delete(Closed);

    /// <summary>PostgreSQL is dead: the next life may look at what is in the shared memory, and makes it anew.</summary>
    public void Release()
    {
        Interlocked.Exchange(ref _map, null)?.Dispose();
        _inUse?.Dispose();
    }

    /// <summary>Takes the shared memory away; PostgreSQL is dead.</summary>
    public void RemoveMemory()
    {
        Release();
        if (Directory.Exists(MemoryFolder))
        {
            Directory.Delete(MemoryFolder, recursive: true);
        }
    }

    /// <summary>An agent that was killed leaves its memory, and its data directory may never be used again. Who lives holds a lock in it. What the next life on that
    /// directory can use stays as long as the directory does.</summary>
    private void RemoveAbandonedMemory()
    {
        foreach (string folder in Directory.EnumerateDirectories(Path.GetDirectoryName(MemoryFolder)!, SharedMemory.ComputePrefix + "*"))
        {
            try
            {
                using var inUse = new StreamReader(LockMemory(folder));
                if (folder == MemoryFolder || !Directory.Exists(inUse.ReadToEnd()))
                {
                    Directory.Delete(folder, recursive: true);
                    continue;
                }

                string[] useful = [InUse, Path.GetFileName(ChangedPages), Path.GetFileName(MapFile), Path.GetFileName(LogPage)];
                foreach (string file in Directory.EnumerateFiles(folder).Where(f => !useful.Contains(Path.GetFileName(f))))
                {
                    File.Delete(file);
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // In use, just being made, or somebody else's.
            }
        }
    }

    /// <summary>Waits only for its own: another agent that clears that folder out would go on deleting in the one that is made next.</summary>
    private FileStream LockMemory(string folder)
    {
        string path = Path.Combine(folder, InUse);
        for (long until = System.Environment.TickCount64 + ClearingPatienceMs; ; Thread.Sleep(5))
        {
            try
            {
                return new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None);
            }
            catch (IOException) when (folder == MemoryFolder && System.Environment.TickCount64 < until && File.Exists(path))
            {
                // Locked.
            }
        }
    }

    private void Remake(string folder)
    {
        if (Directory.Exists(folder))
        {
            Directory.Delete(folder, recursive: true);
        }

        PrivateFiles.CreateFolderOf(folder, _account);
    }

    /// <summary>Writes postgresql.conf, pg_hba.conf, pg_ident.conf and what PostgreSQL shows its clients.</summary>
    /// <param name="directory">Where.</param>
    /// <param name="settings">What is in force.</param>
    /// <param name="more">What else the agent sets.</param>
    /// <exception cref="ConfigurationException">The file of the disk's size says none.</exception>
    public void WriteConfiguration(DataDirectory directory, ServerSettings settings, IEnumerable<(string Name, string Value)>? more = null)
    {
        Budget?.Reread();
        long disk = Budget?.Size ?? long.MaxValue;
        var raised = VolumeMinimums.Of(settings.InForce, _options.PgData, _options.PgVersion, Prepared).ToList();
        var ofCopy = _options is { CopyId: not null, IsReplica: false } ? CopyParameters.Of(settings.InForce, HoldFailure).ToList() : [];
        ofCopy.AddRange(IsolatedCopy is { } copy ? CopyParameters.OfIsolated(settings.InForce, copy, _options.Branch is not null) : []);
        StandbyNames = ofCopy.Exists(p => p.Name == SynchronousStandbys.Parameter)
            ? ""
            : settings.InForce.GetValueOrDefault(SynchronousStandbys.Parameter, "");
        settings.Warn([.. Parameters.Warnings(settings.InForce, _options), .. LogOnDisk.Warnings(settings.InForce, disk), .. raised.Select(p => p.Warning), .. ofCopy.Select(p => p.Warning)]);
        (string, string)[] forClients =
            [("port", _options.Port.ToString(CultureInfo.InvariantCulture)), ("listen_addresses", _options.ListenAddresses), .. settings.Tls.Write(directory)];
        _walCompression ??= WalCompressors.OrOff(WalCompression.Default, _options.PgBin);
        (string, string)[] agent =
        [
            .. settings.InForce.ContainsKey(WalCompression.Parameter) ? [] : new[] { (WalCompression.Parameter, _walCompression) },
            ("unix_socket_directories", SocketFolder),
            (VolumeParameter.Name, $"{_options.Volume}"),
            .. LogPipes?.Parameters ?? [],
            .. _options.Extensions.SearchPaths(settings.InForce),
            .. raised.Select(p => (p.Name, p.Value)),
            .. ofCopy.Where(p => p.Value is not null).Select(p => (p.Name, p.Value!)),
            .. _options.LoadHistory > TimeSpan.Zero && !settings.InForce.ContainsKey(QueryIds) ? new[] { (QueryIds, "on") } : [],
            .. more ?? [],
            .. LogOnDisk.Parameters(settings.InForce, disk, _options.IsReplica),
        ];
        directory.WriteFile(OwnParameters, Encoding.UTF8.GetBytes(Parameters.Own(settings.InForce, agent)));
        directory.WriteFile("postgresql.conf", Encoding.UTF8.GetBytes(
            $"# Written by the agent at every start and reload.\n{Parameters.Portable(_options.PgVersion, settings.InForce, forClients)}"
            + $"include_if_exists = '{OwnParameters}'\ninclude_if_exists = '{Guard}'\n"));
        directory.WriteFile(Guard, Encoding.UTF8.GetBytes("redoubt_alone_starts_this_server = on # pg_ctl would start it without its storage\n"));
        const string own = "local all all trust\nlocal replication all trust\n";
        directory.WriteFile("pg_hba.conf", Encoding.UTF8.GetBytes(own + settings.Hba));
        directory.WriteFile("pg_ident.conf", []);
    }
}

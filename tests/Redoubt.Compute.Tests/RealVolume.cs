using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using Npgsql;
using Redoubt.Compute.Volume;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests;

/// <summary>Storage processes and agents of a volume, as real processes on loopback, in a folder of their own.</summary>
internal sealed class RealVolume : IAsyncDisposable
{
    private const int SigStop = 19;

    /// <summary>Longer than any test, so that a busy machine ends neither a lease nor a clean stop.</summary>
    private static readonly Dictionary<string, string> LongTimeouts = new()
    {
        ["REDOUBT_LEASE_MS"] = "600000",
        ["REDOUBT_STOP_TIMEOUT_MS"] = "600000",
    };

    private readonly VolumeShape _shape;
    private readonly int _version;
    private readonly string _folder;
    private readonly ClusterPaths _paths;
    private readonly string _id;
    private readonly string _pgBin;
    private readonly string _shim;
    private readonly int[] _ports;
    private readonly int[] _httpPorts;
    private readonly IReadOnlyDictionary<string, string> _storageSettings;
    private readonly IReadOnlyDictionary<string, string> _agentSettings;
    private readonly List<Process> _storage = [];
    private readonly List<RealAgent> _agents = [];
    private readonly List<Process> _gateways = [];
    private readonly StorageProcess[] _issuersWays;
    private readonly TestIssuer _issuer;

    private RealVolume(
        string id, string folder, VolumeShape shape, int version, string pgBin, string shim, IReadOnlyDictionary<string, string>? storageSettings,
        IReadOnlyDictionary<string, string>? agentSettings)
    {
        _id = id;
        _storageSettings = storageSettings ?? new Dictionary<string, string>();
        _agentSettings = agentSettings ?? new Dictionary<string, string>();
        _shape = shape;
        _version = version;
        _pgBin = pgBin;
        _shim = shim;
        _folder = folder;
        File.SetUnixFileMode(_folder, (UnixFileMode)0b111_101_101);
        _paths = new ClusterPaths(_folder);
        ClusterCertificates.Ensure(_paths, Guid.Parse(_id), DateTimeOffset.UtcNow, isDown: true);
        _ports = FreePorts.Take(shape.Copies);
        _httpPorts = FreePorts.Take(shape.Copies);
        _issuersWays = [.. Enumerable.Range(0, shape.Copies).Select(copy => Connect(copy))];
        _issuer = new TestIssuer(_id, shape, _paths.Membership, () => [.. _issuersWays.Select(p => new StorageTarget(p.Copy, p.Client))]);
    }

    /// <summary>Starts the storage processes of an empty volume whose agents have the default lease, for tests in which it must hold.</summary>
    /// <param name="shape">Copies, quorums, groups.</param>
    /// <param name="version">Of PostgreSQL.</param>
    /// <param name="storageSettings">Further variables of the storage processes.</param>
    public static Task<RealVolume> StartAsync(VolumeShape shape, int version = 17, IReadOnlyDictionary<string, string>? storageSettings = null) =>
        StartAsync(template: null, shape, version, storageSettings, agentSettings: null);

    /// <summary>Starts the storage processes of an empty volume. Its first agent runs initdb and imports the result.</summary>
    public static Task<RealVolume> StartEmptyAsync(
        VolumeShape shape, int version = 17, IReadOnlyDictionary<string, string>? storageSettings = null) =>
        StartAsync(template: null, shape, version, storageSettings, LongTimeouts);

    /// <summary>Starts the storage processes on a copy of a <see cref="VolumeTemplate"/>.</summary>
    public static async Task<RealVolume> StartFromTemplateAsync(
        VolumeShape shape, int version = 17, IReadOnlyDictionary<string, string>? storageSettings = null) =>
        await StartAsync(await VolumeTemplate.GetAsync(shape, version), shape, version, storageSettings, LongTimeouts);

    private static async Task<RealVolume> StartAsync(
        VolumeTemplate? template, VolumeShape shape, int version, IReadOnlyDictionary<string, string>? storageSettings,
        IReadOnlyDictionary<string, string>? agentSettings)
    {
        string pgBin = await PostgresBinaries.EnsureAsync(version, cancellation: TestContext.Current.CancellationToken);
        string shim = await PgShim.EnsureAsync(TestContext.Current.CancellationToken);
        string folder = Directory.CreateTempSubdirectory("redoubt-compute-").FullName;
        await (template?.CopyToAsync(folder) ?? Task.CompletedTask);
        var volume = new RealVolume(template?.Id ?? Guid.NewGuid().ToString(), folder, shape, version, pgBin, shim, storageSettings, agentSettings);
        for (int i = 0; i < shape.Copies; i++)
        {
            volume._storage.Add(volume.LaunchStorage(i));
        }

        volume._issuer.Wake();
        return volume;
    }

    /// <summary>Starts an agent with an empty disk and waits until it is ready.</summary>
    /// <param name="name">Its name; an agent that was killed is started again under the same.</param>
    /// <param name="settings">Further variables.</param>
    /// <param name="untilReady">False: returns at once.</param>
    /// <param name="prelude">Commands of bash that run in the agent's process before it starts.</param>
    public async Task<RealAgent> StartAgentAsync(
        string name, IReadOnlyDictionary<string, string>? settings = null, bool untilReady = true, string? prelude = null)
    {
        int[] ports = FreePorts.Take(2);
        var environment = new Dictionary<string, string>(_agentSettings)
        {
            ["REDOUBT_HTTP_LISTEN"] = $"127.0.0.1:{ports[0]}",
            ["REDOUBT_TLS_DIR"] = _paths.TlsOf(ClusterPaths.ComputeRole),
            ["REDOUBT_PORT"] = Text(ports[1]),
            ["REDOUBT_PG_BIN"] = _pgBin,
            ["REDOUBT_SHIM"] = _shim,
            ["REDOUBT_OS_USER"] = OsAccount.ForPostgres().Name,
        };
        foreach (var (key, value) in settings ?? new Dictionary<string, string>())
        {
            environment[key] = value;
        }

        var process = Launch("Redoubt.Compute", name, environment, prelude);
        var agent = new RealAgent(process, Path.Combine(_folder, name), ports[0], ports[1]);
        _agents.Add(agent);
        if (untilReady)
        {
            await agent.WhenReadyAsync();
        }

        return agent;
    }

    /// <summary>Starts a gateway, without waiting for it.</summary>
    /// <param name="ports">For clients, for the links of agents, and for HTTP.</param>
    /// <param name="settings">Further variables.</param>
    public void StartGateway(int[] ports, IReadOnlyDictionary<string, string> settings) => _gateways.Add(Launch("Redoubt.Gateway", "gateway", new(settings)
    {
        ["REDOUBT_LISTEN"] = $"127.0.0.1:{ports[0]}",
        ["REDOUBT_LINK_LISTEN"] = $"127.0.0.1:{ports[1]}",
        ["REDOUBT_HTTP_LISTEN"] = $"127.0.0.1:{ports[2]}",
        ["REDOUBT_TLS_DIR"] = _paths.TlsOf(ClusterPaths.StorageRole),
    }));

    /// <summary>Writes a file that PostgreSQL's user can read, and returns its path.</summary>
    public string WriteFile(string name, string contents)
    {
        string path = Path.Combine(_folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path + ".new", contents);
        File.Move(path + ".new", path, overwrite: true);
        return path;
    }

    /// <summary>SIGSTOP, and waits for its effect: one thread of the process must run once more to stop the others.</summary>
    public static Task FreezeAsync(Process process)
    {
        Assert.True(ProcessTree.Signal(process.Id, SigStop));
        return Wait.UntilAsync("the process to stop", () => File.ReadAllText($"/proc/{process.Id}/stat").Contains(") T ", StringComparison.Ordinal));
    }

    /// <summary>The volume's id.</summary>
    public string Id => _id;

    /// <summary>A channel to a copy, with the cluster's certificate.</summary>
    public GrpcChannel Channel(int copy) => GrpcChannel.ForAddress(
        $"https://127.0.0.1:{_ports[copy]}",
        new GrpcChannelOptions { HttpHandler = TlsIdentity.Use(new SocketsHttpHandler(), TlsIdentity.Open(_paths.TlsOf(ClusterPaths.ComputeRole), _id)), DisposeHttpClient = true });

    /// <summary>The variables of a branch's agent, with a new certificate.</summary>
    public Dictionary<string, string> SettingsOf(Branch branch)
    {
        string folder = _paths.TlsOf(branch.Volume);
        Directory.CreateDirectory(folder);
        using var signer = Authority();
        ClusterCertificates.Write(folder, signer.IssueForBranch("branch", branch.Volume, _id, DateTimeOffset.UtcNow, TimeSpan.FromHours(1)), File.ReadAllText(_paths.AuthorityCertificate));
        return new() { ["REDOUBT_BRANCH"] = branch.Name, ["REDOUBT_VOLUME"] = branch.Volume, ["REDOUBT_TLS_DIR"] = folder };
    }

    /// <summary>Where the storage processes listen.</summary>
    public IReadOnlyList<int> Ports => _ports;

    /// <summary>Makes a folder of a compute's certificates, of another authority when it says so, and returns its path.</summary>
    public string MakeCertificates(string name, string? volume = null, bool foreign = false, bool isExpired = false)
    {
        string folder = _paths.TlsOf(name), trusted = File.ReadAllText(_paths.AuthorityCertificate);
        Directory.CreateDirectory(folder);
        var authority = foreign ? CertificateAuthority.Create("foreign", DateTimeOffset.UtcNow, TimeSpan.FromDays(1))
            : new IssuedCertificate(trusted, File.ReadAllText(_paths.AuthorityKey));
        using var signer = CertificateAuthority.Load(authority.Certificate, authority.Key);
        ClusterCertificates.Write(folder, signer.Issue(name, volume ?? _id, serves: false, DateTimeOffset.UtcNow, TimeSpan.FromMinutes(isExpired ? -1 : 60)), authority.Certificate);
        return folder;
    }

    /// <summary>The volume's CA, whose key the operator has.</summary>
    public CertificateAuthority Authority() => CertificateAuthority.Load(File.ReadAllText(_paths.AuthorityCertificate), File.ReadAllText(_paths.AuthorityKey));

    /// <summary>Where the storage processes answer <c>/status</c>.</summary>
    public IReadOnlyList<int> HttpPorts => _httpPorts;

    /// <summary>An identity of this volume that may accept connections.</summary>
    public TlsIdentity ServerIdentity() => TlsIdentity.Open(_paths.TlsOf(ClusterPaths.StorageRole), _id);

    public Process Storage(int copy) => _storage[copy];

    /// <summary>A way to a copy, as a compute has it.</summary>
    public StorageProcess Connect(int copy, Link? through = null) =>
        new(new SegmentEndpoint($"storage-{copy}", new Uri($"https://127.0.0.1:{through?.Port ?? _ports[copy]}")), copy, TlsIdentity.Open(_paths.TlsOf(ClusterPaths.ComputeRole), _id));

    /// <summary>One of its segments.</summary>
    public GrpcSegment Segment(StorageProcess process, int group) => new(process, _id, group, _shape, (PgVersion)_version, "test");

    /// <summary>Ends a storage process: as a crash does, or cleanly.</summary>
    public async Task StopStorageAsync(int copy, bool cleanly)
    {
        if (cleanly)
        {
            ProcessTree.Signal(_storage[copy].Id, ProcessTree.Terminate);
        }
        else
        {
            _storage[copy].Kill();
        }

        await Wait.ForAsync($"the end of storage-{copy}", _storage[copy].WaitForExitAsync());
    }

    /// <summary>Starts a storage process that was stopped.</summary>
    /// <param name="copy">Which.</param>
    /// <param name="wiped">Its disk is a new one.</param>
    public void StartStorage(int copy, bool wiped = false)
    {
        if (wiped)
        {
            Directory.Delete(StorageFolder(copy), recursive: true);
        }

        _storage[copy].Dispose();
        _storage[copy] = LaunchStorage(copy);
        _issuer.Wake();
    }

    /// <summary>The issuer's record of the members.</summary>
    public string MembershipFile => _paths.Membership;

    /// <summary>A copy's data directory.</summary>
    public string StorageFolder(int copy) => Path.Combine(_folder, $"storage-{copy}");

    /// <summary>Waits until what a copy says of one of its groups is as wanted.</summary>
    public async Task<SegmentState> WhenStorageAsync(int copy, int group, string what, Func<SegmentState, bool> condition)
    {
        using var channel = Channel(copy);
        var client = new SegmentService.SegmentServiceClient(channel);
        object last = "no answer";
        return (await Wait.ForAsync(
            $"{what} of storage-{copy} group {group}",
            LookAsync,
            state => state is not null && condition(state),
            state => (state?.Scl, state?.Applied),
            describe: () => Task.FromResult($"{last}")))!;

        async Task<SegmentState?> LookAsync()
        {
            try
            {
                var state = await client.GetStateAsync(new SegmentId { Volume = _id, Group = (uint)group });
                last = state;
                return state;
            }
            catch (RpcException e)
            {
                last = e.Status.Detail;
                return null;
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _issuer.DisposeAsync();
        Array.ForEach(_issuersWays, p => p.Dispose());
        foreach (var agent in _agents)
        {
            agent.Kill();
        }

        foreach (var process in _storage.Concat(_gateways))
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }

        ShowLogs();
        try
        {
            Directory.Delete(_folder, recursive: true);
        }
        catch (IOException)
        {
            // A dying server may still write; the temporary folder is the system's to clean.
        }
    }

    /// <summary>Puts the end of every log into the test's output, which is shown when it fails. The newest agent's comes last.</summary>
    private void ShowLogs()
    {
        var logs = Enumerable.Range(0, _storage.Count).Select(copy => (Folder: StorageFolder(copy), Lines: 6))
            .Concat(_agents.Select(agent => agent.Folder).Reverse().Distinct().Reverse().Select(folder => (Folder: folder, Lines: 15)));
        foreach (var (folder, lines) in logs)
        {
            using var log = new StreamReader(new FileStream(folder + ".log", FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            var last = log.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).TakeLast(lines).Prepend($"--- {Path.GetFileName(folder)}");
            foreach (string line in last)
            {
                TestContext.Current.TestOutputHelper?.WriteLine(string.Concat(line.Take(250).Select(c => c is >= ' ' and <= '~' ? c : '?')));
            }
        }
    }

    private Process LaunchStorage(int copy) => Launch("Redoubt.Storage", $"storage-{copy}", new(_storageSettings)
    {
        ["REDOUBT_INDEX"] = Text(copy),
        ["REDOUBT_ZONE"] = "abc"[copy % 3].ToString(),
        ["REDOUBT_LISTEN"] = $"127.0.0.1:{_ports[copy]}",
        ["REDOUBT_HTTP_LISTEN"] = $"127.0.0.1:{_httpPorts[copy]}",
        ["REDOUBT_TLS_DIR"] = _paths.TlsOf(ClusterPaths.StorageRole),
    });

    private Process Launch(string program, string name, Dictionary<string, string> environment, string? prelude = null)
    {
        string path = RepositoryLayout.Service(program);
        string[] command = prelude is null ? [path] : ["bash", "-c", $"{prelude}; exec \"$0\"", path];
        var start = new ProcessStartInfo(command[0], command.Skip(1))
        {
            RedirectStandardError = true,
            WorkingDirectory = "/",
        };
        environment["DOTNET_ROOT"] = RepositoryLayout.DotnetRoot;
        environment["REDOUBT_NAME"] = name;
        environment.TryAdd("REDOUBT_VOLUME", _id);
        environment["REDOUBT_DATA_DIR"] = Path.Combine(_folder, name);
        environment["REDOUBT_COPIES"] = Text(_shape.Copies);
        environment["REDOUBT_WRITE_QUORUM"] = Text(_shape.WriteQuorum);
        environment["REDOUBT_READ_QUORUM"] = Text(_shape.ReadQuorum);
        environment["REDOUBT_GROUPS"] = Text(_shape.Groups);
        environment.TryAdd("REDOUBT_PG_VERSION", Text(_version));
        environment.TryAdd("REDOUBT_SEGMENTS", string.Join(',', _ports.Select((port, i) => $"storage-{i}=https://127.0.0.1:{port}")));
        foreach (var (key, value) in environment)
        {
            start.Environment[key] = value;
        }

        var process = Process.Start(start)!;
        var log = new StreamWriter(new FileStream(Path.Combine(_folder, name + ".log"), FileMode.Append, FileAccess.Write, FileShare.ReadWrite)) { AutoFlush = true };
        process.ErrorDataReceived += (_, line) =>
        {
            lock (log)
            {
                log.WriteLine(line.Data);
            }
        };
        process.BeginErrorReadLine();
        return process;
    }

    private static string Text(int value) => value.ToString(CultureInfo.InvariantCulture);
}

using System.Globalization;
using Redoubt.Control.Environments;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Local.Pools;

/// <summary>Keeps the nodes in a local pool's <c>pool.json</c> alive. When it ends, in whatever way, they end too.</summary>
internal sealed class PoolSupervisor(PoolPaths paths)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500), StopTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Variables that are cleared for nodes. A tenant's archive must follow its cluster's settings, not the pool's.</summary>
    private static readonly string[] NotInherited =
        [Variables.Volume, Variables.Tls, "AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3", "AWS_REGION", "AWS_DEFAULT_REGION", "AWS_CA_BUNDLE"];

    private readonly Spawner _spawner = new();
    private readonly Dictionary<string, (ManagedProcess Process, LogFile Log, ProgramCopy? Programs)> _nodes = [];

    /// <summary>The build that nodes start from: the supervisor's own, until a restart names another.</summary>
    private NodeBuild _build = NodeBuild.Present();
    private DateTimeOffset _renewedAt = DateTimeOffset.UtcNow;
    private Task _delivery = Task.CompletedTask;

    /// <summary>The process ID of the pool's supervisor; null if none runs.</summary>
    public static int? PidOf(PoolPaths paths) => File.Exists(paths.SupervisorPid) && LockFile.IsHeld(paths.Common.Lock)
        && int.TryParse(File.ReadAllText(paths.SupervisorPid), CultureInfo.InvariantCulture, out int pid) ? pid : null;

    public static CliException NotRunning(PoolPaths paths) =>
        new($"The storage pool {paths.Load().Name} is not running; start it with ./redoubt storage-pool up {paths.Options} --detach");

    public static void RequireRunning(PoolPaths paths) => _ = PidOf(paths) ?? throw NotRunning(paths);

    /// <summary>Why a node keeps exiting, as the supervisor last saw it; null: it does not.</summary>
    public static string? FailureOf(PoolPaths paths, string node) =>
        File.Exists(FailureFile(paths, node)) && File.ReadAllText(FailureFile(paths, node)) is [_, ..] why ? why : null;

    /// <exception cref="CliException">Another supervisor has the pool.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        await using var held = await paths.LockAsync(paths.Common.Lock, cancellation);
        Array.ForEach(Directory.GetFiles(paths.Common.Logs, "*.failure"), File.Delete);
        Array.ForEach(Directory.GetFiles(Directory.CreateDirectory(paths.Restarts).FullName, "*.json"), File.Delete);
        WholeFile.Replace(paths.SupervisorPid, $"{Environment.ProcessId}");
        try
        {
            string? lastError = null;
            while (!cancellation.IsCancellationRequested)
            {
                try
                {
                    await FollowAsync(paths.Load(), cancellation);
                }
                catch (Exception e) when (CliException.Foreseen(e) is not null)
                {
                    if (e.Message != lastError)
                    {
                        lastError = e.Message;
                        Console.Error.WriteLine(lastError);
                    }
                }

                await Task.Delay(Poll, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        finally
        {
            await _delivery.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.WhenAll(_nodes.Keys.ToList().Select(StopAsync));
            WholeFile.Replace(paths.SupervisorPid, "");
        }
    }

    private static string FailureFile(PoolPaths paths, string node) => Path.Combine(paths.Common.Logs, $"{node}.failure");

    /// <summary>One pass of the main loop: restarts, starts and removes nodes to match the spec, and records their failures.</summary>
    private async Task FollowAsync(PoolSpec spec, CancellationToken cancellation)
    {
        foreach (var node in spec.Present)
        {
            if (PoolJson.Read(paths.RestartOf(node.Name), PoolJson.Default.NodeBuild) is { } build)
            {
                _build = build;
                await StopAsync(node.Name);
                WholeFile.Replace(FailureFile(paths, node.Name), "");
                File.Delete(paths.RestartOf(node.Name));
            }
        }

        foreach (var node in spec.Present.Where(node => !_nodes.ContainsKey(node.Name)))
        {
            _ = FreePorts.TryKeep(node.Port) & FreePorts.TryKeep(node.HttpPort);
            var log = new LogFile(paths.Common.LogOf(node.Name));
            var programs = _build.Copy is { } copy ? ProgramCopy.Hold(copy) : null;
            _nodes[node.Name] = (new ManagedProcess(Define(spec, node), _spawner, log) { AlwaysRetries = true }, log, programs);
            await _nodes[node.Name].Process.StartAsync();
        }

        foreach (var node in spec.Nodes.Where(node => node.IsRemoved))
        {
            await StopAsync(node.Name);
            if (Directory.Exists(paths.DataOf(node.Name)) && !new PendingOrders(paths).Remaining(node.Name).Any())
            {
                _ = Folders.Delete(paths.DataOf(node.Name));
            }
        }

        foreach (var (name, (process, _, _)) in _nodes.Where(each => each.Value.Process.Failure != FailureOf(paths, each.Key)))
        {
            WholeFile.Replace(FailureFile(paths, name), process.Failure ?? "");
        }

        _delivery = _delivery.IsCompleted ? PoolClient.DeliverAsync(paths, cancellation) : _delivery;
        if (DateTimeOffset.UtcNow - _renewedAt > ClusterCertificates.LookEvery)
        {
            _renewedAt = DateTimeOffset.UtcNow;
            ClusterCertificates.Ensure(paths.Common, spec.Id, _renewedAt, isDown: false);
        }
    }

    private async Task StopAsync(string name)
    {
        if (_nodes.Remove(name, out var node))
        {
            await node.Process.StopAsync(StopTimeout);
            node.Log.Dispose();
            node.Programs?.Dispose();
        }
    }

    private ManagedProcess.Definition Define(PoolSpec spec, PoolNodeSpec node)
    {
        var own = new Dictionary<string, string>
        {
            [Variables.StoragePool] = spec.Id.ToString("D"),
            [Variables.StoragePoolKeyFile] = paths.Key,
            [Variables.StoragePoolRunDir] = Path.Combine(paths.DataOf(node.Name), "run"),
            [Variables.StoragePoolFolders] = "1",
            [Variables.Name] = node.Name,
            [Variables.Zone] = node.Zone,
            [Variables.DataDir] = paths.DataOf(node.Name),
            [Variables.Listen] = node.Listen,
            [Variables.HttpListen] = node.Http,
            [Variables.TlsDir] = paths.Common.TlsOf(ClusterPaths.StorageRole),
            [Variables.Drills] = "1",
            [Variables.DrillTokenFile] = DrillToken.FilePath,
            ["DOTNET_ROOT"] = _build.DotnetRoot,
        };
        return new ManagedProcess.Definition(
            node.Name, ProcessRoles.Storage, node.Zone, paths.DataOf(node.Name), node.Http, node.Endpoint, _build.Program, [],
            ClusterDefinition.Merge(ClusterDefinition.Runtime(), NotInherited.ToDictionary(name => name, _ => ""), own));
    }
}

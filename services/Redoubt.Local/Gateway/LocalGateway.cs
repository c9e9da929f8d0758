using Redoubt.Control.Environments;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Local.Gateway;

/// <summary>Starts and stops a running cluster's gateway, and writes the settings file by which computes find it.</summary>
/// <param name="cluster">The cluster as it was started: its volume, and whether it uses TLS.</param>
/// <param name="postgresPort">The primary's port, which the gateway avoids even if nothing listens on it yet.</param>
internal sealed class LocalGateway(ClusterSpec cluster, ClusterPaths paths, int postgresPort, Spawner spawner) : IAsyncDisposable
{
    /// <summary>The name of the process, its log, its folder and its certificate.</summary>
    private const string Name = ClusterPaths.GatewayRole;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Stops without delay, as no other gateway could take the clients. Open transactions get 5 s, as in a switchover.</summary>
    private static readonly Dictionary<string, string> PromptStop = new()
    {
        ["REDOUBT_GATEWAY_STOP_DELAY_MS"] = "0",
        ["REDOUBT_GATEWAY_STOP_TIMEOUT_MS"] = "5000",
    };

    private ClusterSpec _cluster = cluster;
    private volatile GatewaySettings? _wanted;
    private LogFile? _log;
    private volatile ManagedProcess? _process;

    /// <summary>Null while the cluster has no gateway.</summary>
    public ManagedProcess? Process => _process;

    /// <summary>What was last applied; null while the cluster has no gateway.</summary>
    public GatewaySettings? Wanted => _wanted;

    /// <summary>Starts or stops the process, and writes the file. A process that runs keeps its port. One caller at a time.</summary>
    /// <exception cref="CliException">No port is free, or its certificate cannot be written.</exception>
    public async Task ApplyAsync(ClusterSpec spec)
    {
        _wanted = spec.Gateway;
        if (spec.GatewayPort is not { } port)
        {
            File.Delete(paths.Gateway);
            await StopAsync();
            return;
        }

        if (_process is null)
        {
            if (!_cluster.WithoutTls)
            {
                ClusterCertificates.Ensure(paths, _cluster, DateTimeOffset.UtcNow, isDown: false, hasGateway: true);
            }

            var process = new ManagedProcess(Define(port), spawner, _log ??= new LogFile(paths.LogOf(Name)));
            await process.StartAsync();
            _process = process;
        }

        WriteSettings();
    }

    /// <summary>Rewrites the settings file for the new volume after a major upgrade. The gateway keeps running.</summary>
    public void Switch(ClusterSpec upgraded)
    {
        _cluster = _cluster.WithVolumesOf(upgraded);
        WriteSettings();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _log?.Dispose();
    }

    private void WriteSettings()
    {
        if (_wanted is { } wanted && _process?.Is.Environment is { } variables)
        {
            var settings = wanted with
            {
                Gateways = [variables[Variables.LinkListen]],
                ClientAddress = variables[Variables.Listen],
                Volume = _cluster.GatewayVolume?.ToString("D"),
            };
            WholeFile.Replace(paths.Gateway, settings.ToJson());
        }
    }

    private async Task StopAsync()
    {
        if (_process is { } process)
        {
            _process = null;
            await process.StopAsync(StopTimeout);
        }
    }

    private ManagedProcess.Definition Define(int wantedPort)
    {
        int port = FreePorts.From(wantedPort, "--gateway-port", new BranchFolder(paths).Ports.Append(postgresPort).ToHashSet());
        int[] own = FreePorts.Take(2);
        var settings = new GatewayEnvironment
        {
            Name = Name,
            Volume = (_cluster.GatewayVolume ?? _cluster.Volume).ToString(),
            TlsDir = _cluster.WithoutTls ? null : paths.TlsOf(Name),
            ServerTlsDir = _cluster.WithoutTls ? "" : paths.TlsOf(ClusterPaths.ServerRole),
            Listen = $"127.0.0.1:{port}",
            LinkListen = $"127.0.0.1:{own[0]}",
            HttpListen = $"127.0.0.1:{own[1]}",
        };
        return new ManagedProcess.Definition(
            Name, ProcessRoles.Gateway, null, paths.Process(Name), settings.HttpListen, null, RepositoryLayout.Service("Redoubt.Gateway"),
            [], ClusterDefinition.Merge(
                ClusterDefinition.Runtime(), PromptStop, settings.ToVariables(),
                TuningVariables.For(ProcessRoles.Gateway, _cluster.Settings)));
    }
}

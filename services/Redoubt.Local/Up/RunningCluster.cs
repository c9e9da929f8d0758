using System.Diagnostics;
using Npgsql;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Control.Values;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;
using Redoubt.Local.Requests;
using Redoubt.Processes;
using Redoubt.Protocol.Configurations;

namespace Redoubt.Local.Up;

/// <summary><c>up</c> on a cluster that runs: applies what can change now, and names what waits for its next start.</summary>
internal static class RunningCluster
{
    private static readonly TimeSpan ReloadTimeout = TimeSpan.FromSeconds(30);

    /// <exception cref="CliException">A replica does not start, or the primary does not read its new files.</exception>
    public static async Task<ClusterStatus> ApplyAsync(
        ClusterSpec before, ClusterSpec spec, Manifest? manifest, DesiredSecrets? secrets, ClusterPaths paths,
        CancellationToken cancellation)
    {
        await ControlClient.RequireReleaseAsync(paths, cancellation);
        Console.WriteLine($"{spec.Name} is running already.");
        if (spec.Layout != before.Layout)
        {
            _ = await ControlClient.AskAsync(paths, new ControlRequest.SetLayout(spec.PageCopies, spec.PageShards), cancellation);
            Console.WriteLine($"It changes to {spec.Layout.Describe()} in the background; ./redoubt status shows how far it is.");
        }

        if (spec.StoragePool != before.StoragePool || spec.StorageSizeBytes != before.StorageSizeBytes)
        {
            _ = await ControlClient.AskAsync(paths, new ControlRequest.SetPool(spec.StoragePool, spec.StorageSizeBytes), cancellation);
        }

        if (!spec.ToJson().SequenceEqual(before.ToJson()))
        {
            var now = ClusterSpec.Load(paths.Spec)!;
            spec.WithRuntimeStateOf(now).WithVolumesOf(now).Save(paths.Spec);
        }

        bool changesAuth = spec.Trusts != before.Trusts;
        bool reloads = changesAuth || spec.Hba != before.Hba || !spec.Parameters.ToHashSet().SetEquals(before.Parameters);
        bool hasNewSecrets = ApplySecrets(secrets, before, spec, paths);
        string hash = ClusterFiles.WriteConfiguration(spec, paths);
        if (spec.Peer != before.Peer || spec.GatewayPort is not null || before.GatewayPort is not null || changesAuth)
        {
            _ = await ControlClient.AskAsync(paths, new ControlRequest.Apply(), cancellation);
            DescribeGateway(before.Gateway, spec.Gateway);
        }

        if (spec.Peer != before.Peer)
        {
            Console.WriteLine(spec.Peer is { } peer ? $"Its peer archives to {DesiredArchive.PlaceOf(peer.Url)}." : "It has no peer now.");
        }

        // Only a running PostgreSQL can show that the manifest's roles and databases exist.
        bool declares = manifest is not null && (spec.Declared is not null || manifest.Has("spec.database"));
        if (before.Gateway is not null && (reloads || hasNewSecrets || declares || spec.Declared != before.Declared))
        {
            _ = await ControlClient.AskAsync(paths, new ControlRequest.Wake(), cancellation);
        }

        if (reloads)
        {
            _ = await ControlClient.AskAsync(paths, new ControlRequest.Reload(), cancellation);
            if ((await WaitUntilJudgedAsync(paths, hash, cancellation)).Processes.All(p => p.ParametersRejected is null or []))
            {
                Console.WriteLine("Its parameters are reloaded; those that need a restart take effect with "
                    + (spec.Gateway is null ? "./redoubt drill kill compute" : "./redoubt sleep")
                    + $" {paths.Options(spec.Name)}, or down and up.");
            }
        }

        if ((hasNewSecrets || changesAuth) && spec.Follows is null)
        {
            await WaitForPasswordAsync(paths, cancellation);
        }

        Describe(before, spec, paths);
        foreach (var replica in before.Replicas.Except(spec.Replicas))
        {
            await ControlClient.RunAsync(paths, new ControlRequest.RemoveReplica(replica.Name), cancellation);
        }

        foreach (var _ in spec.Replicas.Except(before.Replicas))
        {
            await ControlClient.RunAsync(paths, new ControlRequest.AddReplica(), cancellation);
        }

        // Unchanged declarations are applied too: an object may have been installed or dropped since the agent last checked.
        var status = await ControlClient.StatusAsync(paths, cancellation);
        bool applies = spec.Declared != before.Declared
            || (spec.Declared is not null && status.Processes.Any(p => p is { Role: ProcessRoles.Primary, State: ProcessStates.Ready }));
        return applies && spec.Follows is null ? await ApplyDeclarationsAsync(paths, cancellation) : status;
    }

    /// <returns>The status once the primary has tried all of the roles, databases and extensions that are declared now.</returns>
    private static async Task<ClusterStatus> ApplyDeclarationsAsync(ClusterPaths paths, CancellationToken cancellation)
    {
        var asked = DateTimeOffset.UtcNow;
        _ = await ControlClient.AskAsync(paths, new ControlRequest.Reload(), cancellation);
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(50, cancellation))
        {
            var status = await ControlClient.StatusAsync(paths, cancellation);
            if (status.Processes.Any(process => process.DeclarationsReadAt >= asked))
            {
                return status;
            }

            if (clock.Elapsed > (status.Phase is ClusterPhases.Ready or ClusterPhases.Degraded ? StartWatch.Deadline : ReloadTimeout))
            {
                throw new CliException(
                    "The roles, databases and extensions are stored, but the primary has not applied them "
                    + $"({status.Message ?? status.Phase})",
                    "see ./redoubt status.");
            }
        }
    }

    /// <returns>Whether a value has changed.</returns>
    private static bool ApplySecrets(DesiredSecrets? secrets, ClusterSpec before, ClusterSpec spec, ClusterPaths paths)
    {
        bool isChanged = secrets?.Save() == true;
        new ClusterLogins(paths).Complete(spec with { WithoutTls = !File.Exists(paths.AuthorityCertificate) || before.WithoutTls });
        if (isChanged && !before.WithoutTls)
        {
            ClusterCertificates.Ensure(paths, spec, DateTimeOffset.UtcNow, isDown: false);
        }

        if (isChanged)
        {
            string options = paths.Options(spec.Name);
            Console.WriteLine(spec.AppUser == before.AppUser ? "Its changed Secrets take effect within seconds."
                : $"Its changed Secrets take effect when it is started again: ./redoubt down {options}, then ./redoubt up {options}");
        }

        return isChanged;
    }

    /// <summary>Waits until the superuser's new password works, because the URIs that are printed next already use it.</summary>
    private static async Task WaitForPasswordAsync(ClusterPaths paths, CancellationToken cancellation)
    {
        _ = await ControlClient.AskAsync(paths, new ControlRequest.Reload(), cancellation);
        var status = await ControlClient.StatusAsync(paths, cancellation);
        for (var clock = Stopwatch.StartNew(); status.Endpoints?.PassFile is { } file; await Task.Delay(200, cancellation))
        {
            try
            {
                await using var session = new NpgsqlConnection(
                    LocalDatabase.ConnectionString(new Uri(status.DefaultUri!).Port, passFile: file));
                await session.OpenAsync(cancellation);
                return;
            }
            catch (NpgsqlException e)
            {
                if (e.SqlState != PostgresErrorCodes.InvalidPassword)
                {
                    return;
                }

                if (clock.Elapsed > ReloadTimeout)
                {
                    throw new CliException("The Secrets are stored, but the superuser's password is not in force", "see ./redoubt status.");
                }
            }
        }
    }

    private static void DescribeGateway(GatewaySettings? before, GatewaySettings? now)
    {
        if ((now is null) != (before is null))
        {
            Console.WriteLine(now is null ? "Its gateway is stopped." : "Its gateway is started.");
        }

        if (now is not null && now.SleepAfterMs != before?.SleepAfterMs)
        {
            Console.WriteLine(now.SleepAfterMs is { } ms
                ? $"It sleeps when it has been idle for {Duration.Format(TimeSpan.FromMilliseconds(ms))}."
                : "It no longer goes to sleep by itself.");
        }

        if (now is not null && now.PoolSize != before?.PoolSize)
        {
            string sessions = before?.PoolSize is null ? "new sessions" : "sessions";
            Console.WriteLine(now.PoolSize is { } size
                ? $"Its {sessions} share {Plural.Of(size, "backend")} for each database and role."
                : "Its sessions no longer share backends.");
        }

        if (now is not null && now.Reads != (before?.Reads ?? GatewayReads.Primary))
        {
            Console.WriteLine(now.Reads switch
            {
                GatewayReads.Primary => "All its reads go to the primary.",
                GatewayReads.Auto => "Its read-only transactions and statements may go to replicas.",
                _ => "Its read-only transactions may go to replicas.",
            });
        }
    }

    private static void Describe(ClusterSpec before, ClusterSpec spec, ClusterPaths paths)
    {
        if (spec.CacheSizeMb != before.CacheSizeMb)
        {
            string size = spec.CacheSizeMb == 0 ? "what is free on the disk" : $"{spec.CacheSizeMb} MiB";
            Console.WriteLine($"Its caches grow or shrink to {size} within seconds.");
        }

        (bool Changed, string What)[] atStart =
        [
            (spec.Trusts && !LocalAuth.AtStart(spec).Trusts, $"--auth {LocalAuth.Password}"),
            (ClusterBuild.Change(spec) is not null, $"the PostgreSQL in {ClusterBuild.Change(spec)}"),
            (spec.Port != before.Port, $"--port {spec.Port}"),
            ((spec.GatewayPort - before.GatewayPort) is not (null or 0), $"--gateway-port {spec.GatewayPort}"),
            (spec.WithoutTls != before.WithoutTls, $"--tls {(spec.WithoutTls ? "off" : "on")}"),
            ((spec.Archive, spec.ArchiveKey, spec.ArchiveHours) != (before.Archive, before.ArchiveKey, before.ArchiveHours), "the archive"),
            (WindowSettings.Of(spec) != WindowSettings.Of(before), "the history window"),
            (spec.LoadHistory != before.LoadHistory, "the load history"),
            (spec.PrefetchMb != before.PrefetchMb, "spec.compute.prefetchMemory"),
            (!(spec.Settings?.ToHashSet() ?? []).SetEquals(before.Settings?.ToList() ?? []), "spec.settings"),
        ];
        if (string.Join(", ", atStart.Where(setting => setting.Changed).Select(setting => setting.What)) is [_, ..] waiting)
        {
            string options = paths.Options(spec.Name);
            Console.WriteLine(
                $"This takes effect when it is started again ({waiting}): ./redoubt down {options}, then ./redoubt up {options}");
        }
    }

    /// <summary>Waits until a compute has accepted or rejected the parameters file with that hash.</summary>
    private static async Task<ClusterStatus> WaitUntilJudgedAsync(ClusterPaths paths, string hash, CancellationToken cancellation)
    {
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(50, cancellation))
        {
            var status = await ControlClient.StatusAsync(paths, cancellation);
            if (status.Processes.Any(p => p.ParametersHash == hash))
            {
                return status;
            }

            if (clock.Elapsed > ReloadTimeout)
            {
                throw new CliException(
                    $"The parameters are written, but compute has not read them within {ReloadTimeout.TotalSeconds:0} s "
                    + $"({status.Message ?? status.Phase})",
                    "see ./redoubt status.");
            }
        }
    }
}

using System.CommandLine;
using Redoubt.Cli.Commands.Branches;
using Redoubt.Control.Values;
using Redoubt.Local;
using Redoubt.Local.Archives;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;
using Redoubt.Local.Requests;
using Redoubt.Local.Streams;
using Redoubt.Local.Toolchain;
using Redoubt.Local.Up;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt up</c>.</summary>
internal static class UpCommand
{
    public static Command Create()
    {
        var name = new Option<string?>("--name") { Description = "Cluster name (default: demo, or the name in the manifest)." };
        var dir = ClusterOptions.Dir();
        var postgres = new Option<int?>("--postgres") { Description = "PostgreSQL major version: 17, 18 or 19 (default: 17)." };
        var copies = new Option<int?>("--copies") { Description = "Number of storage copies: 6, 3 or 1 (default: 6)." };
        var groups = new Option<int?>("--groups") { Description = "Number of protection groups over which pages are striped (default: 1)." };
        var pageCopies = new Option<int?>("--page-copies")
        {
            Description = "Number of copies that hold each page: 6 or 3. All copies hold the WAL (default: all copies, or as before).",
        };
        var pageShards = new Option<int?>("--page-shards")
        {
            Description = "Number of shards into which pages are divided: 1, or 2 with --page-copies 3 (default: 1, or as before).",
        };
        var port = new Option<int?>("--port") { Description = "PostgreSQL port. If it is in use, the next free one is taken (default: 5432)." };
        var replicas = new Option<int?>("--replicas") { Description = "Number of read replicas (default: 0, or the current number)." };
        var manifest = new Option<string?>("--file", "-f") { Description = "DatabaseCluster manifest, as for kubectl apply, or - for standard input. Options override it." };
        var archive = new Option<string?>("--archive") { Description = "Archive continuously to s3://bucket/prefix or file:///folder. The usual AWS variables give the endpoint and credentials. none turns archiving off." };
        var key = ArchiveOptions.Key();
        var restoreKey = new Option<string?>("--restore-key") { Description = "Key file for the archive in the manifest's spec.bootstrap.restore (default: --archive-key)." };
        var retention = ArchiveOptions.Retention();
        var tls = ClusterOptions.Tls();
        var gateway = new Option<string?>("--gateway")
        {
            Description = "Run a gateway, whose sessions survive a switchover, a restart and a sleep. Alone it means on (default: off, or as before).",
            Arity = ArgumentArity.ZeroOrOne,
        };
        gateway.AcceptOnlyFromAmong("on", "off");
        var gatewayPort = new Option<int?>("--gateway-port") { Description = "Gateway port; implies --gateway. If it is in use, the next free one is taken (default: a free port, which is kept)." };
        var sleepAfter = new Option<string?>("--sleep-after") { Description = "Stop PostgreSQL after this idle time, such as 5m, until a client needs it; implies --gateway. never turns that off." };
        var pool = new Option<string?>("--pool")
        {
            Description = "Let the sessions of each database and role share this many backends, such as 20; implies --gateway. "
                + "off ends that (default: off, or as before).",
        };
        var reads = new Option<string?>("--reads")
        {
            Description = "Reads that go to replicas. primary: none; read-only: read-only transactions; auto: also statements that only "
                + "read. The last two imply --gateway (default: primary, or as before).",
        };
        var history = new Option<string?>("--history")
        {
            Description = "Keep page versions and WAL for this long, such as 24h, for branches, diff and undo. "
                + "off ends that (default: off, or as before).",
        };
        var historyMaxSize = new Option<string?>("--history-max-size")
        {
            Description = "Size limit of the history window on each copy, such as 10GiB "
                + "(default: a quarter of the file system, or as before).",
        };
        var loadHistory = new Option<string?>("--load-history")
        {
            Description = "Keep samples of the active sessions for this long, from 1h to 7d, for load and console. "
                + "off ends the sampling (default: 7d, or as before).",
        };
        var detach = new Option<bool>("--detach") { Description = "Leave the cluster running in the background." };
        var command = new Command("up", "Start a cluster, and create it if it does not exist.\n\nExample: ./redoubt up --copies 3 --port 5433 --detach")
        {
            name, dir, postgres, copies, groups, pageCopies, pageShards,
            replicas, port, manifest, archive, key, restoreKey, retention, tls, gateway, gatewayPort, sleepAfter,
            pool, reads, history, historyMaxSize, loadHistory, detach,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var read = parsed.GetValue(manifest) is { } file ? await ManifestReader.ReadAsync(file, parsed.GetValue(name), cancellation) : null;
            string? named = parsed.GetValue(name) ?? read?.Cluster.Metadata.Name;
            var request = new UpRequest(named ?? "demo")
            {
                Postgres = parsed.GetValue(postgres),
                Copies = parsed.GetValue(copies),
                Groups = parsed.GetValue(groups),
                PageCopies = parsed.GetValue(pageCopies),
                PageShards = parsed.GetValue(pageShards),
                Replicas = parsed.GetValue(replicas),
                Port = parsed.GetValue(port),
                Tls = parsed.GetValue(tls) is { } word ? word == "on" : null,
                Gateway = parsed.IsGiven(gateway) ? parsed.GetValue(gateway) != "off" : null,
                GatewayPort = parsed.GetValue(gatewayPort),
                SleepAfter = parsed.GetValue(sleepAfter),
                Pool = parsed.GetValue(pool),
                Reads = parsed.GetValue(reads),
                History = parsed.GetValue(history),
                HistoryMaxBytes = BranchOptions.ReadSize(parsed.GetValue(historyMaxSize), historyMaxSize.Name),
                LoadHistory = parsed.GetValue(loadHistory),
                Archive = parsed.GetValue(archive),
                ArchiveKey = parsed.GetValue(key),
                RestoreKey = parsed.GetValue(restoreKey),
                RetentionHours = parsed.GetValue(retention),
                Manifest = read,
            };
            return await RunAsync(request, named is not null, ClusterPaths.Of(request.Name, parsed.GetValue(dir)), parsed.GetValue(detach), cancellation);
        });
        return command;
    }

    private static async Task<int> RunAsync(UpRequest request, bool isNamed, ClusterPaths paths, bool detach, CancellationToken cancellation)
    {
        _ = await InPlaceRestore.ResumeAsync(paths, request: null, cancellation);
        var existing = ClusterSpec.Load(paths.Spec);
        request = ManifestBootstrap.AssignKeys(request);
        using var secrets = request.Manifest is null ? null : new DesiredSecrets(request, existing, paths);
        request = request with { Secrets = secrets };
        var spec = DesiredSpec.Of(existing, request, paths);
        if (request.Manifest is not null)
        {
            StreamCompatibility.Require(request.Manifest, spec, paths);
        }

        if (existing?.Gateway is not null && spec.Gateway is null)
        {
            await BranchCalls.RequireNoneAsync(paths, spec.Name, "do without its gateway", cancellation);
        }

        if (isNamed && spec.Name != request.Name)
        {
            Console.Error.WriteLine($"{paths.Folder} holds the cluster {spec.Name}; the name {request.Name} has no effect.");
        }

        if (PostgresBinaries.IsPreview(spec.Postgres))
        {
            Console.Error.WriteLine($"PostgreSQL {spec.Postgres} is a preview; docs/reference/limits.md lists what is untested.");
        }

        foreach (string notice in request.Manifest is { } manifest ? ManifestNotices.Of(manifest, existing, spec, secrets) : [])
        {
            Console.Error.WriteLine(notice);
        }

        if (request.RetentionHours is { } hours)
        {
            Console.WriteLine($"Archive retention: {(hours == 0 ? "everything is kept" : Duration.Format(TimeSpan.FromHours(hours)))}");
        }

        if (existing is null)
        {
            spec = await ManifestBootstrap.PrepareAsync(spec, request, paths, cancellation);
        }
        else if (await ControlClient.TryAskAsync(paths, new ControlRequest("status"), cancellation) is { Status: { } running })
        {
            if (running.Upgrade?.To is { } major)
            {
                throw new CliException($"{spec.Name} is being upgraded to PostgreSQL {major}; run this again when that has ended.");
            }

            var status = await RunningCluster.ApplyAsync(existing, spec, secrets, paths, cancellation);
            if (existing.Gateway is null)
            {
                ClusterStart.NoticeGatewayPort(spec, status);
            }

            return await ClusterStart.FinishAsync(status, request.Manifest, paths, cancellation);
        }
        else
        {
            _ = secrets?.Save();
        }

        return await ClusterStart.StartAsync(spec, paths, detach, cancellation, request.Manifest);
    }
}

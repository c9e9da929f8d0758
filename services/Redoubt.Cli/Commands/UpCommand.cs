using System.CommandLine;
using System.Diagnostics;
using Redoubt.Cli.Local;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt up</c>.</summary>
internal static class UpCommand
{
    private const int MostReplicas = 15;
    private static readonly TimeSpan JudgementPatience = TimeSpan.FromSeconds(30);

    public static Command Create()
    {
        var name = new Option<string?>("--name") { Description = "Which cluster (default: demo, or the manifest's)." };
        var dir = ClusterOptions.Dir();
        var postgres = new Option<int?>("--postgres") { Description = "Major version of PostgreSQL, 17 or 18 (default: 17)." };
        var copies = new Option<int?>("--copies") { Description = "Copies of everything: 6, 3 or 1 (default: 6)." };
        var groups = new Option<int?>("--groups") { Description = "Protection groups that pages are striped over (default: 1)." };
        var port = new Option<int?>("--port") { Description = "Where PostgreSQL listens; the next free port when it is in use (default: 5432)." };
        var replicas = new Option<int?>("--replicas") { Description = "Replicas that answer reads (default: 0, or as many as there are)." };
        var manifest = new Option<string?>("--file", "-f") { Description = "A DatabaseCluster manifest, as for kubectl apply." };
        var archive = new Option<string?>("--archive") { Description = "Archive everything there all the time: s3://bucket/prefix (endpoint and keys by the usual AWS variables) or file:///folder; none: no more." };
        var key = ArchiveOptions.Key();
        var retention = ArchiveOptions.Retention();
        var tls = ClusterOptions.Tls();
        var detach = new Option<bool>("--detach") { Description = "Leave the cluster running in the background." };
        var command = new Command("up", "Starts a cluster, made when it does not exist.\n\nExample: ./redoubt up --copies 3 --port 5433 --detach")
        {
            name, dir, postgres, copies, groups, replicas, port, manifest, archive, key, retention, tls, detach,
        };
        command.SetAction((parsed, cancellation) =>
        {
            var asked = parsed.GetValue(manifest) is { } file ? ManifestReader.Read(file) : null;
            string cluster = parsed.GetValue(name) ?? asked?.Name ?? "demo";
            var wanted = new Wanted(
                parsed.GetValue(postgres) ?? asked?.Postgres, parsed.GetValue(copies) ?? asked?.Copies, parsed.GetValue(groups) ?? asked?.Groups, parsed.GetValue(port), parsed.GetValue(tls),
                parsed.GetValue(replicas) ?? asked?.Replicas,
                new WantedArchive(parsed.GetValue(archive), parsed.GetValue(key), parsed.GetValue(retention)), asked);
            return RunAsync(cluster, ClusterPaths.Of(cluster, parsed.GetValue(dir)), wanted, parsed.GetValue(detach), cancellation);
        });
        return command;
    }

    private sealed record Wanted(int? Postgres, int? Copies, int? Groups, int? Port, string? Tls, int? Replicas, WantedArchive Archive, ManifestReader.Manifest? Manifest);

    private sealed record WantedArchive(string? Url, string? Key, int? Hours)
    {
        public ClusterSpec In(ClusterSpec spec) => spec with
        {
            Archive = Url is null ? spec.Archive : Url == "none" ? null : Url,
            ArchiveKey = Url is null ? spec.ArchiveKey : Key is null ? null : Path.GetFullPath(Key),
            ArchiveHours = Hours ?? spec.ArchiveHours,
        };
    }

    private static async Task<int> RunAsync(string name, ClusterPaths paths, Wanted wanted, bool detach, CancellationToken cancellation)
    {
        var existing = ClusterSpec.Load(paths.Spec);
        var spec = Settle(name, existing, wanted);
        if (existing is null)
        {
            ClusterFolder.RequireUnused(paths);
        }

        if (await ControlClient.TryAskAsync(paths, new ControlRequest("status"), cancellation) is { Status: { } running })
        {
            Console.WriteLine($"{name} is running already.");
            var archives = wanted.Archive.In(existing!);
            if (archives != existing)
            {
                archives.Save(paths.Spec);
                existing = archives;
                Console.WriteLine($"What is said of its archive takes effect when it is started again: ./redoubt down {paths.Options(name)}, then ./redoubt up {paths.Options(name)}");
            }

            if (!spec.Parameters.OrderBy(p => p.Key).SequenceEqual(existing!.Parameters.OrderBy(p => p.Key)))
            {
                (existing with { Parameters = spec.Parameters }).Save(paths.Spec);
                string hash = ClusterFiles.WriteParameters(paths, spec.Parameters);
                await ControlClient.AskAsync(paths, new ControlRequest("reload"), cancellation);
                running = await WaitUntilJudgedAsync(paths, hash, cancellation);
                if (ClusterStart.Refused(running) == 0)
                {
                    Console.WriteLine("Its parameters are reloaded; those that need a restart take effect with ./redoubt drill kill compute, or down and up.");
                }
            }

            if (wanted.Replicas is { } count && count != existing!.Replicas.Count)
            {
                throw new CliException($"{name} runs with {existing.Replicas.Count} replicas; change that with ./redoubt replica add and ./redoubt replica remove.");
            }

            if (spec.Declared != existing!.Declared)
            {
                (ClusterSpec.Load(paths.Spec)! with { Declared = spec.Declared }).Save(paths.Spec);
                ClusterFiles.WriteDeclared(paths, spec.Declared);
                Console.WriteLine("Its roles, databases and extensions follow the manifest within seconds; ./redoubt status tells what cannot be.");
            }

            if (spec.CacheSizeMb != existing.CacheSizeMb)
            {
                (ClusterSpec.Load(paths.Spec)! with { CacheSizeMb = spec.CacheSizeMb }).Save(paths.Spec);
                ClusterFiles.WriteCacheSize(paths, spec.CacheSizeMb);
                Console.WriteLine($"Its caches grow or shrink to {(spec.CacheSizeMb == 0 ? "what is free on the disk" : $"{spec.CacheSizeMb} MiB")} within seconds.");
            }

            return ClusterStart.Print(running);
        }

        return await ClusterStart.StartAsync(spec, paths, detach, cancellation);
    }

    /// <summary>The cluster as it shall be: what is on disk, changed by what may change.</summary>
    private static ClusterSpec Settle(string name, ClusterSpec? existing, Wanted wanted)
    {
        void Refuse(string what, int? asked, int has)
        {
            if (asked is { } value && value != has)
            {
                throw new CliException(
                    $"{name} has {what} {has}, which cannot change to {value}; leave the option out, or make another cluster with --name.", CliException.WrongUsage);
            }
        }

        if (existing is not null)
        {
            Refuse("--copies", wanted.Copies, existing.Copies);
            Refuse("--groups", wanted.Groups, existing.Groups);
            Refuse("--postgres", wanted.Postgres, existing.Postgres);
        }

        var spec = existing ?? new ClusterSpec
        {
            Name = name,
            Volume = Guid.NewGuid(),
            Postgres = wanted.Postgres ?? 17,
            Copies = wanted.Copies ?? 6,
            Groups = wanted.Groups ?? 1,
            AppDatabase = wanted.Manifest?.Database,
            AppUser = wanted.Manifest?.Owner,
            InitDb = wanted.Manifest?.InitDb,
        };
        spec = spec with
        {
            Port = wanted.Port ?? spec.Port,
            WithoutTls = wanted.Tls is null ? spec.WithoutTls : wanted.Tls == "off",
            Parameters = wanted.Manifest?.Parameters ?? spec.Parameters,
            Declared = wanted.Manifest is { } manifest ? manifest.Declared : spec.Declared,
            CacheSizeMb = wanted.Manifest is { } sized ? sized.CacheSizeMb ?? 0 : spec.CacheSizeMb,
            Replicas = wanted.Replicas is { } count and >= 0 and <= MostReplicas ? ReplicaSpec.Fill(spec.Replicas, count, spec.Primary)
                : wanted.Replicas is null ? spec.Replicas : throw new CliException($"--replicas {wanted.Replicas} is not possible; use 0 to {MostReplicas}.", CliException.WrongUsage),
        };
        spec = wanted.Archive.In(spec);
        spec.Validate();
        return spec;
    }

    /// <summary>Waits until compute has read the parameters file; not longer than it takes when it is not there.</summary>
    private static async Task<ClusterStatus> WaitUntilJudgedAsync(ClusterPaths paths, string hash, CancellationToken cancellation)
    {
        for (var clock = Stopwatch.StartNew(); ;)
        {
            var status = await ControlClient.StatusAsync(paths, cancellation);
            if (status.Processes.Any(p => p.ParametersHash == hash))
            {
                return status;
            }

            if (clock.Elapsed > JudgementPatience)
            {
                throw new CliException($"The parameters are written, but compute has not read them within {JudgementPatience.TotalSeconds:0} s ({status.Message ?? status.Phase}); see ./redoubt status.");
            }

            await Task.Delay(50, cancellation);
        }
    }
}

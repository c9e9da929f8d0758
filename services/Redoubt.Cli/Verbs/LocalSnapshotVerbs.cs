using System.CommandLine;
using System.Globalization;
using Redoubt.Cli.Commands;
using Redoubt.CommandLine;
using Redoubt.CommandLine.Verbs;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;
using Redoubt.Local.Requests;
using Redoubt.Local.Snapshots;
using Redoubt.Local.Up;
using Redoubt.Protocol.V1;
using Redoubt.Wal;
using static Redoubt.CommandLine.SharedOptions;

namespace Redoubt.Cli.Verbs;

/// <summary>Asks a local cluster's storage for snapshots. Those of a volume from before an upgrade are in the cluster's file.</summary>
internal sealed class LocalSnapshotVerbs : SnapshotVerbs<LocalCall>
{
    private readonly Option<string?> _newDir = ClusterOptions.NewDir();
    private readonly Option<int?> _port = ClusterOptions.NewPort("the source's");
    private readonly Option<int?> _groups = Value<int?>("--groups", "N", "Number of protection groups (default: the source's).");
    private readonly Option<string?> _key = Text("--archive-key", "FILE", "Key file for the archive in the manifest's spec.objectStore.");
    private readonly Option<bool> _detach = ClusterOptions.Detach();
    private readonly Option<string?> _file = Value<string?>(
        "--file", "FILE", "DatabaseCluster manifest for the new cluster, or - for standard input (default: the source's settings).", "-f");

    private readonly Option<bool> _force = Flag(
        "--force", "For a snapshot from before an upgrade or a rollback: give up WAL that the archive lacks, and do not wait for storage.");

    public LocalSnapshotVerbs()
    {
        Find("snapshot delete").With(_force);
        Find("snapshot restore").With(_newDir, _port, _groups, _file, _key, _detach);
    }

    protected override async Task<Report> CreateAsync(LocalCall call, string? name)
    {
        name ??= DateTime.UtcNow.ToString("'snapshot-'yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);
        var paths = call.Paths();
        if (Kept(paths).Any(kept => kept.Name == name))
        {
            throw CliException.AlreadyExists(
                $"There is a snapshot {name} of an earlier volume", "choose another name, or delete that one.");
        }

        using var client = await SnapshotClient.OpenAsync(paths, call.Cancellation);
        var made = await client.CreateAsync(name, "", "", call.Cancellation);
        var shown = Show(made) with { Milliseconds = Math.Round(made.MakingUs / 1000.0, 1) };
        string copies = $"{shown.Copies} {(shown.Copies == 1 ? "copy" : "copies")}";
        return new Report(shown, $"{shown.Name}: everything up to {shown.Lsn}, pinned on {copies} in {shown.Milliseconds:0} ms");
    }

    protected override async Task<Report> ListAsync(LocalCall call)
    {
        var paths = call.Paths();
        using var client = await SnapshotClient.OpenAsync(paths, call.Cancellation);
        var counts = await KeptCount.AskAsync(paths, call.Cancellation);
        var incomplete = (await ControlClient.StatusAsync(paths, call.Cancellation)).Incomplete ?? [];
        List<Shown> all =
        [
            .. Kept(paths)
                .Select(s => counts.FirstOrDefault(c => c.Name == s.Name) is { } now ? Counted(s, now.Copies, now.IsLost) : s),
            .. (await client.ListAsync(call.Cancellation)).Select(Show)
                .Select(s => incomplete.FirstOrDefault(h => h.Id == s.Id) is { } now ? Counted(s, now.Holders, now.Lost) : s),
        ];
        return new Report(new { Snapshots = all }, Table.Format(["snapshot", "LSN", "made (UTC)", "copies", "needed by"], all.Select(Row)));
    }

    protected override async Task<Report> DeleteAsync(LocalCall call, string name)
    {
        var paths = call.Paths(destructive: true);
        if (Kept(paths).FirstOrDefault(s => s.Name == name) is { } kept)
        {
            var request = new ControlRequest.DeleteKept(name, call.Value(_force));
            var answer = await ControlClient.AskAsync(paths, request, call.Cancellation);
            return new Report(new { Deleted = new[] { kept with { Copies = 0 } } }, $"{name} is deleted. {answer.Done}");
        }

        using var client = await SnapshotClient.OpenAsync(paths, call.Cancellation);
        var gone = (await client.DeleteAsync(name, call.Cancellation)).Snapshots.Select(Show).ToList();
        return new Report(new { Deleted = gone }, [.. gone.Select(s => $"{s.Name} of {s.Lsn} is deleted")]);
    }

    protected override async Task<int> RestoreAsync(LocalCall call, string name, string cluster)
    {
        var source = call.Paths();
        var paths = ClusterPaths.Of(cluster, call.Value(_newDir));
        if (call.Value(_file) is not { } manifest)
        {
            call.Parsed.WarnNoEffect("without --file: the new cluster has no archive", _key);
            var spec = await SnapshotRestore.PrepareAsync(
                source, name, cluster, paths, call.Value(_port), call.Value(_groups), call.Cancellation);
            return await ClusterStart.StartAsync(spec, paths, call.Value(_detach), call.Cancellation);
        }

        var request = new UpRequest(cluster)
        {
            Port = call.Value(_port),
            Groups = call.Value(_groups),
            ArchiveKey = call.Value(_key),
            Manifest = await ManifestReader.ReadAsync(manifest, cluster, call.Cancellation),
        };
        SnapshotRestore.RequireNew(cluster, paths);
        _ = await ControlClient.StatusAsync(source, call.Cancellation);
        var of = ClusterSpec.Load(source.Spec)!.HolderOf(name);
        using var secrets = new DesiredSecrets(request, null, paths, isSourceNamed: true);
        request = request with { Secrets = secrets };
        var described = ManifestBootstrap.Inheriting(RestoreWithManifest.Describe(request, "the snapshot that is named"), of, request) with
        {
            Copies = request.Manifest.Number("spec.storage.copies") ?? of.Copies,
            Port = request.Port ?? of.Port,
        };
        described = await SnapshotRestore.PrepareAsync(source, name, described, paths, call.Cancellation);
        return await ClusterStart.StartAsync(described, paths, call.Value(_detach), call.Cancellation, request.Manifest);
    }

    private static string?[] Row(Shown snapshot) =>
    [
        snapshot.Postgres is { } major ? $"{snapshot.Name} (PostgreSQL {major})" : snapshot.Name,
        snapshot.Lsn,
        snapshot.Created,
        snapshot.Lost is true ? "lost" : snapshot.Copies?.ToString(CultureInfo.InvariantCulture) ?? "unknown",
        snapshot.NeededBy,
    ];

    /// <summary>The snapshots of earlier volumes, which were kept at an upgrade or a rollback.</summary>
    private static IEnumerable<Shown> Kept(ClusterPaths paths) => ClusterSpec.Load(paths.Spec) is { Kept: { } volumes } spec
        ? volumes.SelectMany(volume => volume.Snapshots.Select(kept => Show(kept.ToSnapshot()) with
        {
            Postgres = volume.Postgres,
            Copies = null,
            NeededBy = spec.Rollback?.Snapshot == kept.Name ? "upgrade --rollback" : null,
        }))
        : [];

    private static Shown Counted(Shown snapshot, int copies, bool isLost) =>
        snapshot with { Copies = (uint)copies, Lost = isLost ? true : null };

    private static Shown Show(Snapshot snapshot) => new(
        snapshot.Name,
        snapshot.Id,
        new Lsn(snapshot.Lsn).ToString(),
        DateTimeOffset.FromUnixTimeMilliseconds(snapshot.CreatedUnixMs)
            .ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture),
        snapshot.Copies,
        snapshot.NeededBy.Length > 0 ? snapshot.NeededBy : null);

    /// <summary>A snapshot as <c>-o json</c> prints it.</summary>
    /// <param name="Copies">Copies that can serve it, in the group that has fewest; null: they were not counted.</param>
    /// <param name="NeededBy">What reads it; null: nothing in particular.</param>
    /// <param name="Milliseconds">How long storage took to make it; null unless this command created it.</param>
    private sealed record Shown(
        string Name, string Id, string Lsn, string Created, uint? Copies, string? NeededBy, double? Milliseconds = null)
    {
        /// <summary>Major version of a snapshot from before a major upgrade or a rollback; null: it is of the present volume.</summary>
        public int? Postgres { get; init; }

        /// <summary>True when some of its pages are on no copy; null otherwise.</summary>
        public bool? Lost { get; init; }
    }
}

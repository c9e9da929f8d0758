using Redoubt.Control.Branches;
using Redoubt.Local.Toolchain;
using Redoubt.Local.Toolchain.Postgres;

namespace Redoubt.Local.Clusters;

/// <summary>
/// Chooses a cluster's PostgreSQL build. Only the user changes it: another may lack extensions, or sort text differently.
/// </summary>
internal static class ClusterBuild
{
    /// <summary>
    /// Returns the folder of PostgreSQL's programs for the next start: the user's choice, else the last start's, else the restore source's,
    /// else this machine's default. The default also replaces a missing build that was a download or is not in the spec.
    /// </summary>
    /// <exception cref="CliException">The build is gone, ambiguous or of another version, or a download failed.</exception>
    public static async Task<string> ResolveAsync(ClusterSpec spec, ClusterPaths paths, Action<string> say, CancellationToken cancellation)
    {
        int major = spec.Postgres;
        var folders = PostgresFolders.OfThisMachine;
        if (folders.Chosen(major) is not null
            || (Last(spec, paths) ?? OfSource(spec, paths)) is not { } last
            || (!PostgresFolders.HasServer(last) && (folders.IsDownload(last) || IsUnrecorded(last))))
        {
            return await PostgresBinaries.EnsureAsync(major, say, cancellation);
        }

        return PostgresFolders.HasServer(last) ? last : throw new CliException(
            $"{spec.Name} runs on the PostgreSQL in {last}, which is gone",
            "put it back, or choose a build with the same extensions, "
            + $"and repeat the command after: export REDOUBT_PG_BIN_{major}=$(./redoubt bindir --postgres {major})");

        bool IsUnrecorded(string bin) => spec.BuildOf(major) is null && bin == LastRun(spec, paths);
    }

    /// <summary>Adds pgvector to a cluster's build, if Redoubt has downloaded that without it. The cluster may be running.</summary>
    public static Task AddPgvectorAsync(ClusterSpec spec, ClusterPaths paths, Action<string> say, CancellationToken cancellation) =>
        Last(spec, paths) is { } bin
            ? new Pgvector(PostgresFolders.OfThisMachine, spec.Postgres, say).AddAsync(bin, cancellation)
            : Task.CompletedTask;

    /// <summary>A notice that the next start uses another build than the last start; null if it does not.</summary>
    public static async Task<string?> DescribeChangeAsync(ClusterSpec spec, ClusterPaths paths, CancellationToken cancellation) =>
        Last(spec, paths) is { } last && await ResolveAsync(spec, paths, _ => { }, cancellation) is var next && !Same(last, next)
            ? $"{spec.Name} changes from the PostgreSQL in {last}{(PostgresFolders.HasServer(last) ? "" : ", which is gone,")} "
                + $"to that in {next}."
            : null;

    /// <summary>The folder that the user has chosen, if the cluster has run on another one.</summary>
    public static string? Change(ClusterSpec spec) => PostgresFolders.OfThisMachine.Chosen(spec.Postgres) is var (_, chosen)
        && spec.BuildOf(spec.Postgres) is { } last && !Same(last, chosen) ? chosen : null;

    private static string? Last(ClusterSpec spec, ClusterPaths paths) => spec.BuildOf(spec.Postgres) ?? LastRun(spec, paths);

    private static bool Same(string left, string right) => left.TrimEnd('/') == right.TrimEnd('/');

    /// <summary>The build of a restore's source. An archive does not name it, but the source cluster may be on this machine.</summary>
    private static string? OfSource(ClusterSpec spec, ClusterPaths paths)
    {
        if (spec.RestoredFrom is not { IsOwn: false } from)
        {
            return null;
        }

        var candidates = from.Folder is { } folder ? [new ClusterPaths(folder)] : paths.Neighbours();
        List<string> builds =
        [
            .. candidates.Select(other => other.TryLoad()).OfType<ClusterSpec>()
                .Where(source => source.Has(from.ClusterVolume) || BacksUpBranchesTo(source, from.Cluster))
                .Select(source => source.BuildOf(spec.Postgres)).OfType<string>().Distinct(),
        ];
        return builds.Count <= 1 ? builds.FirstOrDefault() : throw new CliException(
            $"The source of {spec.Name} may have run on the PostgreSQL in {string.Join(" or ", builds)}",
            $"set REDOUBT_PG_BIN_{spec.Postgres} to its folder, and repeat the command.");
    }

    /// <summary>Whether the URL is a branch backup of that cluster. URLs are compared, since a backup outlasts its branch.</summary>
    private static bool BacksUpBranchesTo(ClusterSpec source, string url) => source.Archive is { } archive
        && url.StartsWith(BranchArchive.UrlOf(archive, "").Split('?')[0], StringComparison.Ordinal);

    /// <summary>Reads the last build from the primary's <c>postmaster.opts</c>. Releases up to 0.4.0 recorded it nowhere else.</summary>
    private static string? LastRun(ClusterSpec spec, ClusterPaths paths)
    {
        string data = Path.Combine(paths.For(spec).DataOf(spec.Primary), "pgdata");
        string options = Path.Combine(data, "postmaster.opts"), version = Path.Combine(data, "PG_VERSION");
        if (!File.Exists(options) || !File.Exists(version) || File.ReadAllText(version).Trim() != $"{spec.Postgres}")
        {
            return null;
        }

        // The program's path, then its quoted arguments (CreateOptsFile in postmaster.c).
        return Path.GetDirectoryName(File.ReadAllText(options).Split(" \"")[0]) is { Length: > 0 } bin ? bin : null;
    }
}

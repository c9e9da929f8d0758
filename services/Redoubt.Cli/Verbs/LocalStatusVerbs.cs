using System.CommandLine;
using System.Globalization;
using Redoubt.Cli.Commands;
using Redoubt.Cli.Inspect;
using Redoubt.CommandLine;
using Redoubt.CommandLine.Verbs;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cli.Verbs;

/// <summary>Lists the clusters in Redoubt's home folder, or shows one cluster with its processes.</summary>
internal sealed class LocalStatusVerbs : StatusVerbs<LocalCall>
{
    private readonly Option<bool> _watch =
        SharedOptions.Flag("--watch", "Refresh every second until Ctrl-C. With -o json, each refresh is one document.");

    public LocalStatusVerbs()
        : base(SharedOptions.Output("wide").WithNote("wide adds the epoch and each copy's position in the WAL."))
    {
        Find("status").With(_watch);
        Find("list").Explain("Those that --dir has put elsewhere are left out.").NamesCluster = false;
    }

    protected override async Task ShowAsync(LocalCall call)
    {
        var paths = call.Paths();
        var status = await StatusPage.ReadAsync(paths, call.Cancellation);
        if (call.IsJson && call.Value(_watch))
        {
            await Console.Error.WriteLineAsync("--watch with -o json prints a new JSON document every second until Ctrl-C.");
        }

        StatusPage.Print(call, status, paths);
        if (Directory.Exists(paths.Volumes) && ClusterSpec.Load(paths.Spec) is { } spec)
        {
            VolumeFolders.Orphans(paths, spec).ToList().ForEach(Console.Error.WriteLine);
        }

        while (call.Value(_watch))
        {
            await Task.Delay(1000, call.Cancellation);
            StatusPage.Print(call, await StatusPage.ReadAsync(paths, call.Cancellation), paths);
        }
    }

    protected override async Task<Report> ListAsync(LocalCall call)
    {
        var clusters = await Task.WhenAll(ClusterPaths.InHome().Select(paths => ListedCluster.ReadAsync(paths, call.Cancellation)));
        if (clusters.Length == 0)
        {
            return new Report(clusters, $"There is no cluster in {RepositoryLayout.Home}; make one with ./redoubt up");
        }

        return new Report(clusters, Table.Format(["cluster", "port", "size", "branches", "state"], clusters.Select(cluster => new[]
        {
            cluster.Name,
            cluster.Port?.ToString(CultureInfo.InvariantCulture) ?? "-",
            cluster.Bytes is { } bytes ? ListedCluster.Size(bytes) : "-",
            $"{cluster.Branches ?? 0}",
            cluster.Message is { } message ? $"{cluster.State}: {message}" : cluster.State,
        })));
    }
}

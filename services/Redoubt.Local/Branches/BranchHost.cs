using Redoubt.Local.Clusters;
using Redoubt.Local.Hosting;
using Redoubt.Orchestration.Storage;
using Redoubt.Processes;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Branches;

/// <summary>The cluster as the branches of one volume see it. Spec and Client stay that volume's, even after a major upgrade.</summary>
internal sealed class BranchHost(ClusterHost cluster, CancellationToken stopping)
{
    public ClusterHost Cluster => cluster;

    public ClusterSpec Spec { get; } = cluster.Spec;

    public StorageClient Client { get; } = cluster.Client;

    public string Root { get; } = cluster.Spec.Volume.ToString("D");

    public BranchFolder Folder { get; } = new(cluster.Paths);

    public ClusterPaths Paths => cluster.Paths;

    public string Options => cluster.Options;

    /// <summary>Cancelled when the cluster stops, or switches to another volume.</summary>
    public CancellationToken Stopping => stopping;

    public int VersionOf(Branch branch) => branch.PgVersion == 0 ? Spec.Postgres : (int)branch.PgVersion;

    /// <exception cref="CliException">Storage refuses the call, or does not answer.</exception>
    public Task<T> AskAsync<T>(Task<T> call) => LocalStorage.AskAsync(call, Spec.Name, Options);

    /// <summary>Refuses a change at once, with nothing stored, while too few storage processes run.</summary>
    public void RequireQuorum()
    {
        var down = cluster.Storage.Where(p => p.Pid is null).Select(p => p.Is.Name).ToList();
        if (Spec.Copies - down.Count < Spec.WriteQuorum)
        {
            throw new CliException($"Branches need {Plural.Of(Spec.WriteQuorum, "copy", "copies")}, and "
                + $"{string.Join(", ", down)} {(down.Count == 1 ? "is" : "are")} down",
                $"see ./redoubt status {Options}");
        }
    }
}

using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Orchestration.Storage;
using Redoubt.Processes;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Branches;

/// <summary>What the branches use of their cluster's supervisor.</summary>
/// <param name="Spec">The cluster as it was started.</param>
/// <param name="Processes">Storage in index order, then the primary, as they are now.</param>
/// <param name="Gateway">The gateway, if there is one now.</param>
/// <param name="StartGateway">Starts one beside the running primary.</param>
/// <param name="Stopping">Cancelled when the cluster stops.</param>
internal sealed record BranchHost(
    ClusterSpec Spec,
    ClusterPaths Paths,
    Spawner Spawner,
    StatusReader Status,
    StorageClient Client,
    Func<IReadOnlyList<ManagedProcess>> Processes,
    Func<ManagedProcess?> Gateway,
    Func<ClusterSpec, Task> StartGateway,
    CancellationToken Stopping)
{
    public string Root { get; } = Spec.Volume.ToString("D");

    public BranchFolder Folder { get; } = new(Paths);

    /// <summary>What names the cluster on the command line.</summary>
    public string Options => Paths.Options(Spec.Name);

    public IEnumerable<ManagedProcess> Storage => Processes().SkipLast(1);

    /// <summary>The cluster as its file has it now: <c>up</c> changes it while the cluster runs.</summary>
    public ClusterSpec Stored => ClusterSpec.Load(Paths.Spec) ?? Spec;

    /// <summary>The major version of a branch.</summary>
    public int VersionOf(Branch branch) => branch.PgVersion == 0 ? Spec.Postgres : (int)branch.PgVersion;

    /// <exception cref="CliException">Storage refuses the call, or does not answer.</exception>
    public Task<T> AskAsync<T>(Task<T> call) => LocalStorage.AskAsync(call, Spec.Name, Options);

    /// <summary>Refuses a change at once, with nothing stored, while too few storage processes run.</summary>
    public void RequireQuorum()
    {
        var down = Storage.Where(p => p.Pid is null).Select(p => p.Is.Name).ToList();
        if (Spec.Copies - down.Count < Spec.WriteQuorum)
        {
            throw new CliException($"Branches need {Plural.Of(Spec.WriteQuorum, "copy", "copies")}, and "
                + $"{string.Join(", ", down)} {(down.Count == 1 ? "is" : "are")} down",
                $"see ./redoubt status {Options}");
        }
    }
}

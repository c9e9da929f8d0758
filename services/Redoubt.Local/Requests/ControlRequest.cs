using System.Text.Json.Serialization;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Requests;

/// <summary>A command's request to a cluster's supervisor. Every release understands Status, Starting and Down.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "command")]
[JsonDerivedType(typeof(Status), "status"), JsonDerivedType(typeof(Starting), "starting"), JsonDerivedType(typeof(Down), "down")]
[JsonDerivedType(typeof(Release), "release"), JsonDerivedType(typeof(Apply), "apply"), JsonDerivedType(typeof(Reload), "reload")]
[JsonDerivedType(typeof(SetLayout), "layout"), JsonDerivedType(typeof(SetPool), "pool")]
[JsonDerivedType(typeof(AddReplica), "add replica"), JsonDerivedType(typeof(RemoveReplica), "remove replica")]
[JsonDerivedType(typeof(Failover), "failover"), JsonDerivedType(typeof(Promote), "promote"), JsonDerivedType(typeof(Demote), "demote")]
[JsonDerivedType(typeof(Replace), "replace"), JsonDerivedType(typeof(MoveOne), "move"), JsonDerivedType(typeof(Drill), "drill")]
[JsonDerivedType(typeof(Sleep), "sleep"), JsonDerivedType(typeof(Wake), "wake"), JsonDerivedType(typeof(History), "history")]
[JsonDerivedType(typeof(Load), "load"), JsonDerivedType(typeof(KeptStatus), "kept status")]
[JsonDerivedType(typeof(ListKept), "list kept"), JsonDerivedType(typeof(DeleteKept), "delete kept")]
[JsonDerivedType(typeof(OnBranch), "branch"), JsonDerivedType(typeof(OnStream), "stream")]
[JsonDerivedType(typeof(OnImport), "import"), JsonDerivedType(typeof(OnUpgrade), "upgrade")]
internal abstract record ControlRequest
{
    /// <summary>The status request that includes a volume's storage. A kept volume's storage runs only while such requests come.</summary>
    public static ControlRequest StatusOf(ClusterPaths paths, Guid? volume) =>
        paths.TryLoad()?.Kept?.Any(kept => kept.Volume == volume) == true ? new KeptStatus(volume!.Value) : new Status();

    internal sealed record Status : ControlRequest;

    /// <summary>The status as far as a waiting <c>up</c> needs it.</summary>
    internal sealed record Starting : ControlRequest;

    /// <param name="Drain">The cluster stops only once its archive has all WAL.</param>
    internal sealed record Down(bool Drain = false) : ControlRequest;

    internal sealed record Release : ControlRequest;

    /// <summary>Applies the peer and the gateway that <c>cluster.json</c> has now, and gives the streams their settings.</summary>
    internal sealed record Apply : ControlRequest;

    internal sealed record SetLayout(int? PageCopies, int PageShards) : ControlRequest;

    internal sealed record SetPool(string? Folder, long? QuotaBytes) : ControlRequest;

    internal sealed record Reload : ControlRequest;

    internal sealed record AddReplica(string? AsOf = null, string? Name = null) : ControlRequest;

    internal sealed record RemoveReplica(string Name) : ControlRequest;

    internal sealed record Failover(string? To, bool IsPlanned) : ControlRequest;

    internal sealed record Promote(bool Force) : ControlRequest;

    internal sealed record Demote(bool Force = false) : ControlRequest;

    internal sealed record Replace(string Copy, string? Node = null) : ControlRequest;

    internal sealed record MoveOne : ControlRequest;

    internal sealed record Drill(string Kind, string Target, long Amount = 0) : ControlRequest;

    internal sealed record Sleep : ControlRequest;

    internal sealed record Wake : ControlRequest;

    /// <summary>Asks how to start a history command.</summary>
    internal sealed record History : ControlRequest;

    /// <summary>Asks how to read the load history from each copy that runs.</summary>
    internal sealed record Load : ControlRequest;

    /// <param name="Force">Answer without waiting for a quorum.</param>
    internal sealed record KeptStatus(Guid Volume, bool Force = false) : ControlRequest;

    internal sealed record ListKept : ControlRequest;

    /// <param name="Force">WAL that is not archived is given up.</param>
    internal sealed record DeleteKept(string Snapshot, bool Force) : ControlRequest;

    internal sealed record OnBranch(BranchRequest Branch) : ControlRequest;

    internal sealed record OnStream(StreamRequest Stream) : ControlRequest;

    internal sealed record OnImport(ImportRequest Import) : ControlRequest;

    internal sealed record OnUpgrade(UpgradeRequest Upgrade) : ControlRequest;
}

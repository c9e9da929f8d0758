using Redoubt.Protocol.V1;

namespace Redoubt.Orchestration.Storage;

/// <summary>A request to a cluster's storage. Each may be repeated without harm.</summary>
/// <param name="Subject">The same for every repetition.</param>
public abstract record StorageCall(string Subject)
{
    public sealed record Create(CreateBranchRequest Request) : StorageCall($"create {Request.Volume}");

    public sealed record Update(UpdateBranchRequest Request) : StorageCall($"update {Request.Volume}");

    public sealed record SetBackup(SetBackupRequest Request) : StorageCall($"backup {Request.Volume} {Request.Backup}");

    public sealed record Delete(string Volume) : StorageCall($"delete {Volume}");

    public sealed record TakeSnapshot(string Volume, string Name, string NeededBy) : StorageCall($"take {Name}");

    public sealed record DropSnapshot(string Volume, string Name) : StorageCall($"drop {Name}");

    /// <summary>Tells every copy that its volume has a successor, and succeeds once a quorum of them have stored that.</summary>
    public sealed record Supersede(string Successor, int Quorum) : StorageCall($"supersede by {Successor}");
}

using Redoubt.Protocol.V1;

namespace Redoubt.Local.Clusters;

/// <summary>A snapshot of a <see cref="KeptVolume"/>, so that it can be listed while that volume's storage does not run.</summary>
/// <param name="Name">No other snapshot of the cluster has it.</param>
/// <param name="Id">Null: storage has yet to take it, of the volume's end.</param>
/// <param name="Lsn">0 until then.</param>
/// <param name="CreatedUnixMs">When it was taken, or asked for.</param>
/// <param name="Copies">Copies that could serve it then.</param>
public sealed record KeptSnapshot(string Name, string? Id, ulong Lsn, long CreatedUnixMs, uint Copies)
{
    public static KeptSnapshot Of(Snapshot snapshot) =>
        new(snapshot.Name, snapshot.Id, snapshot.Lsn, snapshot.CreatedUnixMs, snapshot.Copies);

    public Snapshot ToSnapshot() => new() { Name = Name, Id = Id ?? "", Lsn = Lsn, CreatedUnixMs = CreatedUnixMs, Copies = Copies };
}

using System.Text.Json;

namespace Redoubt.Control.Restores;

/// <summary>The ancestry of a volume that an in-place restore has made. Storage records it in the volume's archive.</summary>
/// <param name="Replaces">The volume that the cluster had until then; null: it is not known any more.</param>
/// <param name="Parent">The volume that was restored.</param>
/// <param name="Lsn">Up to which LSN, in PostgreSQL's notation.</param>
/// <param name="Time">When the newest transaction up to there ended; null: it is not known.</param>
public sealed record VolumeFork(string? Replaces, string Parent, string Lsn, DateTimeOffset? Time)
{
    /// <summary>Reads the value of <c>REDOUBT_FORK</c>; null when it is something else.</summary>
    public static VolumeFork? TryParse(string json) =>
        RestoreJson.TryParse(json, RestoreJson.Default.VolumeFork) is { Parent: not null, Lsn: not null } fork ? fork : null;

    /// <summary>The value of <c>REDOUBT_FORK</c>.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, RestoreJson.Default.VolumeFork);
}

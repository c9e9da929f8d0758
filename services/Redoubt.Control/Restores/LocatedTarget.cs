using System.Text.Json;
using System.Text.Json.Serialization;

namespace Redoubt.Control.Restores;

/// <summary>The answer of <c>Redoubt.Storage locate</c>: a recovery target in an archive, and the shape of the archived volume.</summary>
/// <param name="Volume">Id of the archived volume.</param>
/// <param name="Archive">The target, as a <see cref="RestoreDocument"/> names it.</param>
/// <param name="Lsn">The target's LSN in PostgreSQL's notation.</param>
/// <param name="Time">Commit time of the newest transaction up to it, RFC 3339; null when there is none.</param>
public sealed record LocatedTarget(
    string Volume,
    ArchivePoint Archive,
    string Lsn,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Time,
    int PgVersion,
    int Groups)
{
    /// <summary>With the value <c>yes</c>, this annotation of a cluster accepts a base backup that may mix two histories.</summary>
    public const string AllowUnverified = "redoubt.dev/allow-unverified";

    /// <summary>Why the base backup may have wrong rows; null when nothing speaks against it.</summary>
    public string? Warning { get; init; }

    /// <summary>For the archive's end: a notice that an in-place restore has replaced the volume; null when none has.</summary>
    public string? Superseded { get; init; }

    /// <summary>Reads a termination message; null when it is something else.</summary>
    public static LocatedTarget? TryParse(string? message) =>
        RestoreJson.TryParse(message ?? "", RestoreJson.Default.LocatedTarget) is { Archive: not null } target ? target : null;

    /// <summary>The termination message.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, RestoreJson.Default.LocatedTarget);
}

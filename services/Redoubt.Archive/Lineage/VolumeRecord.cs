using System.Globalization;
using System.Text.Json.Serialization;

namespace Redoubt.Archive.Lineage;

/// <summary>
/// The object <c>lineage</c> of a volume's archive: whose volume it is and, after an in-place restore or a major upgrade, its ancestry.
/// </summary>
/// <param name="Began">When the volume began to archive.</param>
/// <param name="Format">The object's format. An object of another format is ignored.</param>
public sealed record VolumeRecord(DateTimeOffset Began, int Format = 1)
{
    private const string Name = "lineage";

    /// <summary>The volume was in use before this record's writer started, so it may have commits before <see cref="Began"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool MayHaveBegunEarlier { get; init; }

    /// <summary>Name of the cluster; null: it is not known.</summary>
    public string? Cluster { get; init; }

    /// <summary>The volume that the cluster had until this one began.</summary>
    public string? Replaces { get; init; }

    /// <summary>The volume that this one was restored from. It may be older than <see cref="Replaces"/>.</summary>
    public string? Parent { get; init; }

    /// <summary>The LSN up to which the volume equals its parent, in PostgreSQL's notation.</summary>
    public string? ForkLsn { get; init; }

    /// <summary>When the newest transaction up to <see cref="ForkLsn"/> ended.</summary>
    public DateTimeOffset? ForkTime { get; init; }

    /// <summary>Major version of a volume that has a <see cref="Parent"/>; null: it is not known.</summary>
    public int? PgVersion { get; init; }

    /// <summary>Whether the reset of a branch has made the volume. It then shares no history with the volume that it replaces.</summary>
    public bool IsOfReset() => Replaces is not null && Parent is null;

    /// <summary>Returns null if there is no readable record.</summary>
    public static async Task<VolumeRecord?> ReadAsync(VolumeArchive archive, CancellationToken cancellation) =>
        await archive.ReadNoteAsync(Name, NoteJson.Default.VolumeRecord, cancellation).ConfigureAwait(false) is { Format: 1 } found
            ? found
            : null;

    public Task WriteAsync(VolumeArchive archive, CancellationToken cancellation) =>
        archive.PutNoteAsync(Name, this, NoteJson.Default.VolumeRecord, cancellation);

    internal static string Show(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.FFFFFF'+00'", CultureInfo.InvariantCulture);
}

using System.Text.Json;

namespace Redoubt.Control.Imports;

/// <summary>
/// What a platform (the operator or the supervisor) wants of an import or export now; see docs/internals/import.md. The order is the JSON
/// file that <c>REDOUBT_IMPORT_FILE</c> names, and is replaced atomically. A missing or empty file means no order. The other server's
/// connection string is in a separate file, <c>REDOUBT_IMPORT_URI_FILE</c>, which may appear later and may change. The primary's agent
/// reads both files several times a second while PostgreSQL runs, and answers with <see cref="Status.ComputeReport.Import"/>.
/// </summary>
/// <remarks>
/// The order is a desired state: give the same files to the primary and to each replica that can succeed it, and leave them in place.
/// Without an order an agent contacts nobody, whatever its volume has recorded. A sleeping primary must be woken to see a new order.
/// </remarks>
public sealed record ImportOrder
{
    /// <summary>Identifies one import from its start to its end. A start after a cancel or a refusal needs a new id.</summary>
    public required string Id { get; init; }

    /// <summary>Import or export. It must not change while <see cref="Id"/> stays the same.</summary>
    public ImportDirection Direction { get; init; }

    /// <summary>How the data is copied. It must not change while <see cref="Id"/> stays the same.</summary>
    public ImportMethod Method { get; init; }

    /// <summary>The databases to copy; null or empty: all. Fixed once the import has begun.</summary>
    public IReadOnlyList<string>? Databases { get; init; }

    /// <summary>What the user leaves out, as the check names it. Once the import has begun, names can only be added.</summary>
    public IReadOnlyList<string>? Skip { get; init; }

    public ImportGoal Goal { get; init; }

    /// <summary>
    /// Any text that changes each time the user asks for the <see cref="Goal"/>. The agent repeats a check, or a step that was refused or
    /// has failed, only when this text changes. <see cref="ImportReport.Request"/> echoes it.
    /// </summary>
    public string? Request { get; init; }

    /// <summary>
    /// The <see cref="Request"/> of a physical import's cutover that was refused. The agent cannot record the refusal in the volume,
    /// because it can add no record to the source's WAL. This member keeps the next primary from cutting over without a new request.
    /// </summary>
    public string? RefusedRequest { get; init; }

    /// <summary>The platform's <see cref="ImportStatus.Milestone"/>. An agent whose volume is from before it takes no step.</summary>
    public ImportMilestone? Reached { get; init; }

    /// <summary>Any text. A change of it asks for a verification, and <see cref="ImportVerification.Request"/> echoes it.</summary>
    public string? VerifyRequest { get; init; }

    /// <summary>The cutover subscribes the old server to the new one. A check then tests that direction too.</summary>
    public bool Reverse { get; init; }

    /// <summary>
    /// <c>host:port</c> at which the other server reaches this cluster's primary, also after a failover. An export and
    /// <see cref="Reverse"/> need it, and <c>wal_level = logical</c>. The agent creates the role that logs in there.
    /// </summary>
    public string? ClusterAddress { get; init; }

    /// <summary>Parses the file's text; null when it is empty.</summary>
    public static ImportOrder? Parse(string text) =>
        string.IsNullOrWhiteSpace(text) ? null : JsonSerializer.Deserialize(text, ImportJson.Default.ImportOrder);

    public string ToJson() => JsonSerializer.Serialize(this, ImportJson.Default.ImportOrder);
}

using System.Text.Json.Serialization;

namespace Redoubt.Control.Imports;

/// <summary>
/// The agent's answer to an <see cref="ImportOrder"/>, in the primary's <c>/status</c>. There is no report without an order, nor briefly
/// after a start or failover. A report answers the current order only if its <see cref="Id"/> and <see cref="Request"/> equal the order's.
/// No member holds a password.
/// </summary>
public sealed record ImportReport
{
    /// <summary>The order's id.</summary>
    public required string Id { get; init; }

    /// <summary>The order's request.</summary>
    public string? Request { get; init; }

    /// <summary>One of <see cref="ImportPhases"/>.</summary>
    public required string Phase { get; init; }

    /// <summary>The last <see cref="ImportMilestone"/> that is durably recorded; null: derive it from <see cref="Phase"/>.</summary>
    public string? Reached { get; init; }

    /// <summary>The other server, as <c>Conninfo.ToString</c> shows it.</summary>
    public string? Server { get; init; }

    /// <summary>What the import is doing or waiting for, as a sentence.</summary>
    public string? Message { get; init; }

    /// <summary>Why the start, cutover or rollback of this <see cref="Request"/> is refused. The source takes writes as before.</summary>
    public string? Refusal { get; init; }

    /// <summary>The error after which the agent keeps retrying, or that has made the import fail; null when there is none.</summary>
    public string? Problem { get; init; }

    public IReadOnlyList<ImportFinding>? Findings { get; init; }

    /// <summary>Sentences that the user must see, such as roles without a password or a commit on the source after the cutover.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }

    public IReadOnlyList<string>? Databases { get; init; }

    /// <summary>Estimated size of the tables on the source, in bytes.</summary>
    public long? BytesTotal { get; init; }

    /// <summary>How much of <see cref="BytesTotal"/> is copied.</summary>
    public long? BytesCopied { get; init; }

    /// <summary>WAL of the source that the target has not confirmed, in bytes. The source's disk holds at least that much for it.</summary>
    public long? LagBytes { get; init; }

    /// <summary>Estimated time until the rows are copied, or until the lag is gone, in seconds; null while it is unknown.</summary>
    public long? SecondsLeft { get; init; }

    /// <summary>How long neither server took writes at the cutover, in milliseconds.</summary>
    public long? PauseMs { get; init; }

    /// <summary>The result of the last finished verification; null while a verification runs.</summary>
    public ImportVerification? Verification { get; init; }

    /// <summary>Statements that remove by hand what the import has on the other server, for when it cannot be reached.</summary>
    public IReadOnlyList<string>? Leftovers { get; init; }

    /// <summary>Whether nothing is left on the other server and nothing runs, so that the order and the URI may be removed.</summary>
    [JsonIgnore]
    public bool IsSettled => Phase is ImportPhases.Checked or ImportPhases.Refused or ImportPhases.Complete or ImportPhases.RolledBack
        or ImportPhases.Cancelled;
}

using System.Text.Json.Serialization;

namespace Redoubt.Control.Imports;

/// <summary>
/// What a platform knows of an import or export: its order and the agent's last report on it, which outlives a failover, a sleep and a
/// stop. It is <c>status.import</c> of a DatabaseCluster, and what <c>import status -o json</c> prints.
/// </summary>
public sealed record ImportStatus
{
    /// <inheritdoc cref="ImportReport.Id"/>
    [JsonPropertyName("id")] public string? Id { get; init; }

    /// <summary>An <see cref="ImportDirection"/>.</summary>
    [JsonPropertyName("direction")] public string? Direction { get; init; }

    /// <summary>An <see cref="ImportMethod"/>.</summary>
    [JsonPropertyName("method")] public string? Method { get; init; }

    /// <inheritdoc cref="ImportReport.Phase"/>
    [JsonPropertyName("phase")] public string? Phase { get; init; }

    /// <summary>The furthest <see cref="ImportMilestone"/> that was reported; null: derive it from <see cref="Phase"/>.</summary>
    [JsonPropertyName("reached")] public string? Reached { get; init; }

    /// <inheritdoc cref="ImportReport.Server"/>
    [JsonPropertyName("server")] public string? Server { get; init; }

    /// <inheritdoc cref="ImportReport.Message"/>
    [JsonPropertyName("message")] public string? Message { get; init; }

    /// <inheritdoc cref="ImportReport.Refusal"/>
    [JsonPropertyName("refusal")] public string? Refusal { get; init; }

    /// <inheritdoc cref="ImportReport.Problem"/>
    [JsonPropertyName("problem")] public string? Problem { get; init; }

    /// <inheritdoc cref="ImportReport.Findings"/>
    [JsonPropertyName("findings")] public IReadOnlyList<ImportFinding>? Findings { get; init; }

    /// <inheritdoc cref="ImportReport.Warnings"/>
    [JsonPropertyName("warnings")] public IReadOnlyList<string>? Warnings { get; init; }

    /// <inheritdoc cref="ImportReport.Databases"/>
    [JsonPropertyName("databases")] public IReadOnlyList<string>? Databases { get; init; }

    /// <inheritdoc cref="ImportReport.BytesTotal"/>
    [JsonPropertyName("bytesTotal")] public long? BytesTotal { get; init; }

    /// <inheritdoc cref="ImportReport.BytesCopied"/>
    [JsonPropertyName("bytesCopied")] public long? BytesCopied { get; init; }

    /// <inheritdoc cref="ImportReport.LagBytes"/>
    [JsonPropertyName("lagBytes")] public long? LagBytes { get; init; }

    /// <inheritdoc cref="ImportReport.SecondsLeft"/>
    [JsonPropertyName("secondsLeft")] public long? SecondsLeft { get; init; }

    /// <inheritdoc cref="ImportReport.PauseMs"/>
    [JsonPropertyName("pauseMs")] public long? PauseMs { get; init; }

    /// <summary>The last verification that has ended. That of a cutover keeps the request before it, which stays answered.</summary>
    [JsonPropertyName("verification")] public ImportVerification? Verification { get; init; }

    /// <inheritdoc cref="ImportReport.Leftovers"/>
    [JsonPropertyName("leftovers")] public IReadOnlyList<string>? Leftovers { get; init; }

    /// <summary>The <see cref="ImportOrder.Request"/> of the present order.</summary>
    [JsonPropertyName("request")] public string? Request { get; init; }

    /// <summary>The request that the agent's last report echoed. The phase and the other reported members refer to that request.</summary>
    [JsonPropertyName("answeredRequest")] public string? AnsweredRequest { get; init; }

    /// <summary>Kubernetes only: the Secret with the other server's URI. A cancel needs it after the spec has ceased to name it.</summary>
    [JsonPropertyName("secretName")] public string? SecretName { get; init; }

    /// <summary>Kubernetes only: the volume that the import belongs to.</summary>
    [JsonPropertyName("volumeId")] public string? VolumeId { get; init; }

    /// <summary>Kubernetes only: when <see cref="Request"/> was made, UTC.</summary>
    [JsonPropertyName("since")] public DateTime? Since { get; init; }

    [JsonIgnore]
    public bool IsAnswered => AnsweredRequest == Request;

    /// <summary>Whether it is certain that nothing is left on the other server. An unanswered request may have begun a copy.</summary>
    [JsonIgnore]
    public bool IsSettled => Phase is ImportPhases.Complete or ImportPhases.RolledBack or ImportPhases.Cancelled
        || (IsAnswered && Phase is ImportPhases.Checked or ImportPhases.Refused);

    /// <summary>Whether the target takes the writes.</summary>
    [JsonIgnore]
    public bool IsCutOver => Phase is ImportPhases.Complete or ImportPhases.Reversing;

    /// <summary>Whether the first copy is unfinished, so that rows cannot be compared yet.</summary>
    [JsonIgnore]
    public bool IsCopying => Phase is ImportPhases.Checking or ImportPhases.Copying or ImportPhases.Indexing;

    [JsonIgnore]
    public bool IsExport => Direction == nameof(ImportDirection.Export);

    [JsonIgnore]
    public bool IsPhysical => Method == nameof(ImportMethod.Physical);

    /// <summary>For <see cref="ImportOrder.RefusedRequest"/>.</summary>
    [JsonIgnore]
    public string? RefusedRequest =>
        IsPhysical && IsAnswered && Refusal is not null && Phase is ImportPhases.Following or ImportPhases.Copying ? Request : null;

    /// <summary>The furthest milestone, for <see cref="ImportOrder.Reached"/>; null if the import has not begun.</summary>
    [JsonIgnore]
    public ImportMilestone? Milestone => MilestoneOf(Reached, Phase) switch { ImportMilestone.None => null, var reached => reached };

    /// <summary>The status of an order that no agent has seen yet.</summary>
    public static ImportStatus Of(ImportOrder order) => new()
    {
        Id = order.Id,
        Direction = order.Direction.ToString(),
        Method = order.Method.ToString(),
        Phase = ImportPhases.Checking,
        Request = order.Request,
    };

    /// <summary>This status, updated with a report. A missing report, or one about another import, changes nothing.</summary>
    public ImportStatus With(ImportReport? report) => report is null || report.Id != Id ? this : this with
    {
        AnsweredRequest = report.Request,
        Phase = report.Phase,
        Reached = new[] { MilestoneOf(Reached, Phase), MilestoneOf(report.Reached, report.Phase) }.Max().ToString(),
        Server = report.Server ?? Server,
        Message = report.Message,
        Refusal = report.Refusal,
        Problem = report.Problem,
        Findings = report.Findings is [_, ..] ? report.Findings : null,
        Warnings = report.Warnings is [_, ..] ? report.Warnings : null,
        Databases = report.Databases,
        BytesTotal = report.BytesTotal,
        BytesCopied = report.BytesCopied,
        LagBytes = report.LagBytes,
        SecondsLeft = report.SecondsLeft,
        PauseMs = report.PauseMs,
        Verification = report.Verification is { } ended ? ended with { Request = ended.Request ?? Verification?.Request } : Verification,
        Leftovers = report.IsSettled ? null : report.Leftovers ?? Leftovers,
    };

    /// <summary>True if the current request has reached its goal, false if it never will, and null while the outcome is open.</summary>
    public bool? HasReached(ImportGoal goal) => !IsAnswered ? null : (goal, Phase) switch
    {
        (ImportGoal.Cancel, _) => IsSettled ? true : null,
        (ImportGoal.Check, ImportPhases.Checked) or (ImportGoal.Rollback, ImportPhases.RolledBack) => true,
        (ImportGoal.Cutover, _) when IsCutOver => true,
        (_, ImportPhases.Refused or ImportPhases.Failed or ImportPhases.Cancelling or ImportPhases.Cancelled or ImportPhases.RolledBack) =>
            false,
        (ImportGoal.Follow, not (ImportPhases.Checking or ImportPhases.Checked)) => true,
        (ImportGoal.Rollback, ImportPhases.Complete) => false,
        _ => Refusal is null ? null : false,
    };

    /// <summary>Why a cutover or rollback cannot be asked for now, as a sentence; null when it can.</summary>
    public string? Against(ImportGoal goal, bool reverse) => (goal, Phase) switch
    {
        (ImportGoal.Cutover, ImportPhases.Complete) when reverse =>
            "The cutover is complete, and reverse replication cannot be added later; to move the data back, begin anew the other way.",
        (ImportGoal.Cutover, ImportPhases.Checked or ImportPhases.Refused or ImportPhases.RolledBack or ImportPhases.Cancelling
            or ImportPhases.Cancelled) => $"The {this.Noun()} is {Phase.ToLowerInvariant()}, so nothing can be cut over; start a new one.",
        (ImportGoal.Cutover or ImportGoal.Rollback, ImportPhases.Failed) when Problem is not null => Problem,
        (ImportGoal.Rollback, not (ImportPhases.Reversing or ImportPhases.CuttingOver or ImportPhases.RolledBack)) =>
            "A rollback needs a cutover with --reverse before it; before a cutover, use import cancel.",
        _ => null,
    };

    /// <summary>Physical imports, and releases up to 0.3.0, name no milestone.</summary>
    private static ImportMilestone MilestoneOf(string? reached, string? phase) => phase switch
    {
        _ when Enum.TryParse(reached, out ImportMilestone named) => named,
        ImportPhases.Indexing or ImportPhases.Following or ImportPhases.CuttingOver or ImportPhases.Failed => ImportMilestone.Begun,
        ImportPhases.Reversing => ImportMilestone.Reversed,
        ImportPhases.Cancelled or ImportPhases.Complete or ImportPhases.RolledBack => Enum.Parse<ImportMilestone>(phase),
        _ => ImportMilestone.None,
    };
}

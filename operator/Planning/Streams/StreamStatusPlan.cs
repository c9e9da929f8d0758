using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Streams;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Health;

namespace Redoubt.Operator.Planning.Streams;

/// <summary>Builds the status and the events of a change stream from the plan so far and its process's report.</summary>
public static class StreamStatusPlan
{
    /// <summary>The most tables in the status. An object has at most 1.5 MiB, and a database may have any number of tables.</summary>
    private const int MostTables = 100;

    /// <summary>An answer or two that are missed change no status.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Busy = TimeSpan.FromSeconds(1), Quiet = TimeSpan.FromSeconds(3);

    /// <summary>The condition <see cref="ConditionTypes.Ready"/>.</summary>
    public static V1Condition? Ready(ChangeStreamStatus? status) => Find(status, ConditionTypes.Ready);

    /// <summary>Whether a stream in this phase sends events. A stream with a held table does, although it is not ready.</summary>
    public static bool Publishes(string? phase) => phase is StreamStates.Streaming or StreamStates.Snapshotting;

    /// <summary>Whether two statuses differ at most in details such as the position and the lag, whose writing can be delayed.</summary>
    public static bool SayTheSame(ChangeStreamStatus one, ChangeStreamStatus other) => Facts(one).Equals(Facts(other));

    internal static bool RepeatsLastReport(StreamDraft draft) =>
        draft.Pod is { } pod && draft.Old.Pod == pod.Name() && draft.View.Now - draft.View.SilentSince < Tolerance
        && draft.Old.ObservedGeneration == draft.Stream.Generation() && !draft.IsDeleted && Ready(draft.Old) is not null;

    internal static StreamPlan Finish(StreamDraft draft)
    {
        var (old, report) = (draft.Old, draft.Report);
        if (draft.Obstacle is null && report is null && RepeatsLastReport(draft))
        {
            return new StreamPlan(draft.Steps, old, [], Busy);
        }

        var (phase, reason, message) = draft.Obstacle ?? (report is { State: { } state }
            ? (state, report.Reason ?? state, report.Message?.TrimEnd('.') ?? state)
            : (StreamStates.Starting, StreamStates.Starting, $"Starting Pod {draft.Pod?.Name()}"));
        bool isStuck = phase is StreamStates.Waiting or StreamStates.Stopped;
        bool holdsTable = Publishes(phase) && !draft.IsDeleted && report?.Tables?.Any(t => t.State == StreamTableStates.Held) == true;
        reason = holdsTable ? "TableHeld" : reason;
        string slot = draft.AdoptedSlot ?? StreamIdentity.Slot(draft.Stream);
        if (draft.IsDeleted)
        {
            (phase, reason) = (ChangeStreamStatus.Deleting, isStuck ? reason : ChangeStreamStatus.Deleting);
            message = $"The stream is deleted when its slot is dropped. {message}";
        }

        var tables = report?.Tables;
        var conditions = new ConditionBuilder(old.Conditions, draft.Stream.Generation(), draft.View.Now);
        var status = new ChangeStreamStatus
        {
            Phase = phase,
            Message = message,
            ObservedGeneration = draft.Stream.Generation(),
            Position = report?.Position ?? old.Position,
            LagBytes = report?.LagBytes,
            LagSeconds = (long?)report?.LagSeconds,
            Slot = slot,
            TableCount = tables?.Count(t => t.State != StreamTableStates.Excluded) ?? old.TableCount,
            Tables = tables is null ? old.Tables :
            [
                .. tables.OrderBy(t => t.State == StreamStates.Streaming).ThenBy(t => t.Name, StringComparer.Ordinal).Take(MostTables)
                    .Select(t => new StreamTableStatus { Name = t.Name, Topic = t.Topic, State = t.State, Message = t.Message }),
            ],
            Pod = draft.Pod?.Name(),
            PodGeneration = draft.Generation > 0 ? draft.Generation : null,
            Conditions =
            [
                conditions.Build(ConditionTypes.Ready, Publishes(phase) && !holdsTable, reason, message),
                Slot(draft, conditions),
                .. conditions.Build(phase switch
                {
                    StreamStates.Streaming or StreamStates.Snapshotting => holdsTable ? Shortfall.Stalled(reason, message) : null,
                    StreamStates.Stopped => Shortfall.Stalled(reason, message),
                    StreamStates.Waiting when draft.Obstacle is not null => Shortfall.Of(reason, message),
                    _ => Shortfall.Reconciling(reason, message),
                }),
            ],
        };
        var again = draft.Pod is not null && phase is StreamStates.Starting or ChangeStreamStatus.Deleting && !isStuck ? Busy : Quiet;
        var events = Events(old, status, isStuck || holdsTable);
        return new StreamPlan(draft.Steps, status, [.. events], again) { NeedsReferences = draft.NeedsReferences };
    }

    /// <summary>The condition SlotAtRisk. It stays true while nothing measures the slot, because the held WAL then only grows.</summary>
    private static V1Condition Slot(StreamDraft draft, ConditionBuilder conditions) => draft.Report switch
    {
        { SlotWarning: { } warning } => conditions.Build(ChangeStreamStatus.SlotAtRisk, true, "SlotNearLimit", warning.TrimEnd('.')),
        { SlotUsed: not null } => conditions.Build(
            ChangeStreamStatus.SlotAtRisk, false, "WithinLimit", "The slot holds less than half of the WAL that it may"),
        not { Reason: StreamReasons.SlotLost } when Find(draft.Old, ChangeStreamStatus.SlotAtRisk) is { Status: "True" } known =>
            conditions.Build(ChangeStreamStatus.SlotAtRisk, true, known.Reason, known.Message),
        _ => conditions.Build(ChangeStreamStatus.SlotAtRisk, null, "NotMeasured", "The stream reports no slot"),
    };

    private static IEnumerable<PlannedEvent> Events(ChangeStreamStatus old, ChangeStreamStatus status, bool isStuck)
    {
        var ready = Ready(status)!;
        if (old.Slot is not null && old.Slot != status.Slot)
        {
            yield return new PlannedEvent(
                false, "Adopted", $"The stream has adopted slot {status.Slot}, and the position in its destination");
        }

        if (ready.Reason != Ready(old)?.Reason && status.Phase != StreamStates.Starting)
        {
            yield return new PlannedEvent(isStuck, ready.Reason, ready.Message);
        }

        var (was, slot) = (Find(old, ChangeStreamStatus.SlotAtRisk)?.Status, Find(status, ChangeStreamStatus.SlotAtRisk)!);
        if ((was, slot.Status) is (not "True", "True") or ("True", "False"))
        {
            yield return new PlannedEvent(slot.Status == "True", slot.Status == "True" ? slot.Type : "SlotRecovered", slot.Message);
        }
    }

    private static object Facts(ChangeStreamStatus s) => (
        s.Phase, s.ObservedGeneration, s.Pod, s.PodGeneration, s.Position is null, s.TableCount, s.Slot,
        string.Join(',', (s.Conditions ?? []).Select(c => $"{c.Status} {c.Reason}")));

    private static V1Condition? Find(ChangeStreamStatus? status, string type) => status?.Conditions?.FirstOrDefault(c => c.Type == type);
}

using System.Globalization;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;
using Redoubt.Wal;
using Spectre.Console;

namespace Redoubt.Cli.Commands;

/// <summary>A cluster's status as text: first whether it works and how to connect, then its processes.</summary>
internal static class StatusText
{
    /// <summary>The lines above the table of processes. They are plain text, so that a URI is never wrapped.</summary>
    public static IEnumerable<string> Summary(ClusterStatus status)
    {
        yield return $"{status.Name}: {status.Phase}, PostgreSQL {status.Postgres}";
        if (status.Message is { } message)
        {
            yield return message;
        }

        string[] uris = status.Endpoints is null ? [] : ClusterStart.WriteUris(status);
        (string Label, string? Value)[] facts =
        [
            .. uris.Select((uri, index) => (index == 0 ? "Connect:" : "", (string?)uri)),
            ("", status.Endpoints is { Replicas.Count: > 0 } all ? $"{all.Shown(all.Ro)} (reads)" : null),
            ("Storage:", Storage(status)),
            ("", status.StoragePool is { } pool ? $"in the storage pool {pool}" : null),
            ("Survives:", status is { Copies: > 1, Survives: { } loss } ? $"{Losses.Describe(loss)}, within this machine" : null),
            ("Peer:", status.Peer?.Describe()),
            ("Pages:", status.PageLayout?.Message),
            ("Undo:", History(status.History)),
            ("", status.History?.FromLsn is null ? null : Archived(status)),
            ("Branches:", status.Branches is { } branches ? Plural.Of(branches.Count, "branch", "branches") : null),
        ];
        foreach (var (label, value) in facts.Where(fact => fact.Value is not null))
        {
            yield return $"{label,-10}{value}";
        }
    }

    /// <summary>A row for each process. The wide form adds the positions in the WAL.</summary>
    public static Table Table(ClusterStatus status, bool isWide)
    {
        var table = new Table().RoundedBorder().AddColumns("process", "role", "state", "zone", "pid", "restarts");
        if (isWide)
        {
            table.AddColumns("has WAL to (SCL)", "applied").Caption($"epoch {status.Epoch}, durable to (VDL) {status.Vdl ?? "-"}");
        }

        foreach (var member in status.Processes.Concat(status.Branches?.Processes ?? []).Concat(status.Upgrade?.Processes ?? []))
        {
            var segments = member.Segments ?? [];
            string[] cells =
            [
                member.Postgres is { } major ? $"{member.Name} (PostgreSQL {major})" : member.Name,
                member.Role,
                CommandName.AsTyped(State(member)),
                member.Zone + (member.Node is { } node ? $", {node}" : "")
                    + (status.PageLayout is null ? "" : string.Join('\n', segments.Select(Pages))),
                member.Pid?.ToString(CultureInfo.InvariantCulture) ?? "-",
                member.Restarts.ToString(CultureInfo.InvariantCulture),
                string.Join('\n', segments.Select(segment => segment.Scl)),
                string.Join('\n', segments.Select(segment => segment.AppliedLsn)),
            ];
            table.AddRow([.. cells.Take(table.Columns.Count).Select(Markup.Escape)]);
        }

        return table;
    }

    private static string Storage(ClusterStatus status)
    {
        var copies = status.Processes.Where(member => member.Role == ProcessRoles.Storage).ToList();
        int complete = copies.Count(copy =>
            copy is { State: ProcessStates.Ready, Segments: [_, ..] segments } && segments.All(s => s.State == SegmentStates.Complete));

        // During a replacement there is one process more than the cluster has copies.
        string all = Plural.Of(Math.Max(status.Copies, copies.Count), "copy", "copies");
        return $"{(copies.Count == 0 ? all : $"{complete} of {all} up to date")}; a commit needs {status.WriteQuorum}";
    }

    private static string State(ClusterStatus.Member member)
    {
        var lagging = (member.Segments ?? []).Select(segment => segment.State).Except([SegmentStates.Complete, member.State]);
        string state = string.Join(", ", lagging.Prepend(member.State));
        return member switch
        {
            { Message: { } message } => $"{state}: {message}",
            { KeptAwakeBy: { } reason } => $"{state}: stays awake, because {reason}",
            _ => state,
        };
    }

    private static string Pages(ClusterStatus.Segment segment) =>
        segment.Shards?.Held switch { [] => ", WAL only", [var shard] => $", shard {shard}", _ => "" };

    /// <summary>The line that says how far back the archive reaches; null unless that is before the history window.</summary>
    private static string? Archived(ClusterStatus status)
    {
        var latest = status.Processes.SelectMany(process => process.Segments ?? []).Select(segment => segment.Archive?.Window)
            .Where(window => window?.From is not null).MaxBy(window => Lsn.Parse(window!.From!).Value);
        return latest is not null && Lsn.Parse(latest.From!) < Lsn.Parse(status.History!.FromLsn!)
            ? $"and through the archive from {(latest.FromTime is { } time ? $"{time.UtcDateTime.AddSeconds(1):s}Z" : latest.From)}"
            : null;
    }

    private static string? History(HistoryStatus? history)
    {
        if (history?.FromLsn is null)
        {
            return history?.Message;
        }

        if (history.Window == HistorySpec.Off)
        {
            return $"history from {history.FromTime ?? history.FromLsn} (no window; up --history 24h keeps a day)";
        }

        string reach = $"history from {history.FromTime ?? history.FromLsn} (window {history.Window}, {history.Bytes >> 20} MiB)";
        return history.Message is { } message ? $"{reach}; {message}" : reach;
    }
}

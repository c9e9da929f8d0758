using System.Globalization;
using Redoubt.CommandLine;
using Redoubt.Control.Streams;
using Redoubt.Local.Clusters;

namespace Redoubt.Cli.Commands.Streams;

/// <summary>Formats change streams as text.</summary>
internal static class StreamText
{
    /// <summary>A row for each stream, followed by problems and warnings.</summary>
    public static string[] List(IReadOnlyList<StreamListing> streams) =>
    [
        Table.Format(["stream", "database", "destination", "state", "position", "lag"], streams.Select(stream => new[]
        {
            stream.Name, stream.Database ?? "-", stream.Destination ?? "-",
            stream.Reason is { } reason ? $"{stream.State}: {reason}" : stream.State, stream.Position ?? "-", Lag(stream) ?? "-",
        })),
        .. streams.Where(s => s.State is StreamListing.Down).Select(s => s.Message).OfType<string>().Distinct(),
        .. Warnings(streams),
    ];

    /// <summary>A line for each stream that has stopped or waits, and for each slot that is at risk.</summary>
    public static IEnumerable<string> Warnings(IEnumerable<StreamListing> streams)
    {
        foreach (var stream in streams)
        {
            if (stream.State is StreamStates.Stopped or StreamStates.Waiting)
            {
                yield return $"Warning: stream {stream.Name} is {stream.State.ToLowerInvariant()}: {stream.Message}";
            }

            if (stream.SlotWarning is { } warning)
            {
                yield return $"Warning: stream {stream.Name}: {warning}";
            }
        }
    }

    /// <summary>All details of one stream, as plain lines, so that no message or name is wrapped.</summary>
    public static string Details(StreamListing stream)
    {
        (string Label, string? Value)[] facts =
        [
            ("Stream", stream.Name),
            ("State", stream.Summary),
            ("Warning", stream.SlotWarning),
            ("Database", stream.Database),
            ("Destination", stream.Destination),
            ("Format", stream.DecimalHandling is null ? null
                : EventFormatText.Of(stream.IncludeSchema, stream.DecimalHandling, stream.SkipTruncates)),
            ("Position", stream.Position),
            ("Lag", Lag(stream)),
            ("Events", stream.Pid is null ? null
                : string.Create(CultureInfo.InvariantCulture, $"{stream.Events} since its process started")),
            ("Slot", stream.SlotUsed is not { } used ? stream.Slot
                : string.Create(CultureInfo.InvariantCulture, $"{stream.Slot}, {100 * used:0.#} % of its limit")),
            ("Tables", stream.AllTables ? "all, also those created later" : stream.Slot is null ? null : "those named"),
        ];
        int width = stream.Tables.Select(table => table.Name.Length).DefaultIfEmpty().Max();
        var tables = stream.Tables.Select(table => $"  {table.Name.PadRight(width)}  {table.State,-12}  "
            + $"{table.Topic}{(table.Topic is null || table.Message is null ? table.Message : $"  ({table.Message})")}");
        return string.Join('\n', facts.Where(fact => fact.Value is not null).Select(fact => $"{fact.Label + ":",-13}{fact.Value}")
            .Concat(tables.Select(line => line.TrimEnd())));
    }

    private static string? Lag(StreamListing stream)
    {
        string?[] parts =
        [
            stream.LagSeconds is { } seconds ? string.Create(CultureInfo.InvariantCulture, $"{seconds:0.0} s") : null,
            stream.LagBytes is { } bytes ? string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1 << 20):0.0} MiB") : null,
        ];
        return string.Join(", ", parts.OfType<string>()) is [_, ..] lag ? lag : null;
    }
}

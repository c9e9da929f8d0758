using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;

namespace Redoubt.Streaming.Progress;

/// <summary>All that a stream remembers, and its form as keys and values of a destination.</summary>
/// <param name="Position">Null: the stream has not begun.</param>
/// <param name="Tables">By topic.</param>
/// <param name="Stop">Null: no table has a problem.</param>
internal sealed record StreamState(StreamPosition? Position, ImmutableDictionary<string, TableState> Tables, StopPoint? Stop)
{
    private const string PositionKey = "position";
    private const string StopKey = "stop";
    private const string TablePrefix = "table.";

    public static StreamState Empty { get; } = new(null, ImmutableDictionary.Create<string, TableState>(StringComparer.Ordinal), null);

    /// <summary>The tables whose changes are sent.</summary>
    public IEnumerable<TableState> Live => Tables.Values.Where(table => !table.IsRetired);

    /// <exception cref="StreamException">The values are another stream's, a later release's, or damaged.</exception>
    public static StreamState Read(IReadOnlyDictionary<string, byte[]> values, StreamDefinition stream)
    {
        if (values.Count == 0)
        {
            return Empty;
        }

        try
        {
            byte[] stored = values.GetValueOrDefault(PositionKey) ?? throw new JsonException("it has no position");
            RequireFormat(stored);
            var position = Parse(stored, StateJson.Default.StreamPosition);
            if (position.Stream != stream.Id)
            {
                throw new StreamException(
                    StreamReasons.DestinationRefused,
                    (stream.Folder is { } folder
                        ? $"The folder {UserText.Quote(folder)}" : $"The prefix {UserText.Quote(stream.TopicPrefix)}")
                    + $" has the events of another stream ({position.Stream}); choose another, or remove that stream's events and state.");
            }

            position.RequireOptionsOf(stream);
            var tables = values.Where(pair => pair.Key.StartsWith(TablePrefix, StringComparison.Ordinal))
                .Select(pair => Parse(pair.Value, StateJson.Default.TableState));
            var stop = values.TryGetValue(StopKey, out byte[]? point) ? Parse(point, StateJson.Default.StopPoint) : null;
            return new StreamState(position, Empty.Tables, stop).With(tables);
        }
        catch (JsonException e)
        {
            throw new StreamException(
                StreamReasons.PositionLost,
                $"The stream's state in the destination is damaged ({Failures.TextOf(e)}); {Failures.BeginAgain}.",
                e);
        }
    }

    public StreamState With(IEnumerable<TableState> tables) =>
        this with { Tables = Tables.SetItems(tables.Select(table => KeyValuePair.Create(table.Topic, table))) };

    public StreamState Leave(IEnumerable<TableState> tables) => With(tables.Select(table => Tables[table.Topic] with { IsLeaving = true }));

    public StreamState Retire(IEnumerable<TableState> tables) =>
        With(tables.Select(table => Tables[table.Topic] with { IsRetired = true, Ranges = [] }));

    /// <summary>The keys to write so that <paramref name="before"/> becomes this; an empty value removes its key.</summary>
    public Dictionary<string, byte[]> ChangesSince(StreamState before)
    {
        var values = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        if (Position is not null && !ReferenceEquals(Position, before.Position))
        {
            values[PositionKey] = JsonSerializer.SerializeToUtf8Bytes(Position, StateJson.Default.StreamPosition);
        }

        if (Stop != before.Stop)
        {
            values[StopKey] = Stop is null ? [] : JsonSerializer.SerializeToUtf8Bytes(Stop, StateJson.Default.StopPoint);
        }

        if (Tables != before.Tables)
        {
            foreach (var table in Tables.Values.Where(table => !ReferenceEquals(table, before.Tables.GetValueOrDefault(table.Topic))))
            {
                values[TablePrefix + table.Topic] = JsonSerializer.SerializeToUtf8Bytes(table, StateJson.Default.TableState);
            }
        }

        return values;
    }

    private static void RequireFormat(byte[] position)
    {
        using var document = JsonDocument.Parse(position);
        if (document.RootElement is not { ValueKind: JsonValueKind.Object } root || !root.TryGetProperty("format", out var number)
            || number.ValueKind != JsonValueKind.Number || !number.TryGetInt32(out int format))
        {
            throw new JsonException("its position has no format number");
        }

        if (format is < 1 or > StreamPosition.CurrentFormat)
        {
            throw new StreamException(
                StreamReasons.DestinationRefused,
                $"The stream's state has format {format}, and this release reads formats up to {StreamPosition.CurrentFormat}; "
                + "run the release that wrote it.");
        }
    }

    private static T Parse<T>(byte[] json, JsonTypeInfo<T> type) =>
        JsonSerializer.Deserialize(json, type) ?? throw new JsonException("a value is null");
}

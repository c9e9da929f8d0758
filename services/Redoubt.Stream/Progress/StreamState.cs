using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;

namespace Redoubt.Streaming.Progress;

/// <summary>A stream's position and tables, stored as keys and values in its destination.</summary>
/// <param name="Position">Null: the stream has not begun.</param>
/// <param name="Tables">By <see cref="TableState.Id"/>.</param>
internal sealed record StreamState(StreamPosition? Position, ImmutableDictionary<string, TableState> Tables)
{
    private const string PositionKey = "position";
    private const string TablePrefix = "table.";

    public static StreamState Empty { get; } = new(null, ImmutableDictionary.Create<string, TableState>(StringComparer.Ordinal));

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
            return new StreamState(position, Empty.Tables).With(tables);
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
        this with { Tables = Tables.SetItems(tables.Select(table => KeyValuePair.Create(table.Id, table))) };

    /// <summary>Changes the latest entries of these tables, as far as they still have one.</summary>
    public StreamState Change(IEnumerable<TableState> tables, Func<TableState, TableState> change) =>
        With(tables.Select(table => Tables.GetValueOrDefault(table.Id)).OfType<TableState>().Select(change));

    public StreamState Leave(IEnumerable<TableState> tables) => Change(tables, table => table with { IsLeaving = true });

    /// <summary>
    /// Ends the tables' events. The topic of a root that loses a partition needs a new snapshot, unless its consumers keep removed rows.
    /// </summary>
    public StreamState Retire(IEnumerable<TableState> tables, StreamDefinition stream)
    {
        var partitions = tables.Where(table => table.Root is not null).ToList();
        var owners = tables.Where(table => table.Root is null).ToList();
        return (this with { Tables = Tables.RemoveRange(partitions.Select(partition => partition.Id)) }).WithoutPartitionsOf(owners)
            .Leave(partitions.Where(_ => !stream.SkipTruncates).Select(partition => Tables[partition.Topic]))
            .Change(owners, table => table with { IsRetired = true, Ranges = [] });
    }

    /// <summary>Adds tables, which leave any other topic. The owner of a topic replaces all of that topic's entries.</summary>
    public StreamState Plan(IReadOnlyList<TableState> tables, StreamDefinition stream)
    {
        var ids = tables.ToDictionary(table => table.Oid, table => table.Id);
        return Retire([.. Live.Where(table => ids.GetValueOrDefault(table.Oid, table.Id) != table.Id)], stream)
            .WithoutPartitionsOf(tables.Where(table => table.Root is null)).With(tables);
    }

    /// <param name="rows">By <see cref="TableState.Id"/>: what to add to <see cref="TableState.NetRows"/>.</param>
    public StreamState Count(IReadOnlyDictionary<string, long> rows) => With(
        rows.Keys.Select(id => Tables.GetValueOrDefault(id)).OfType<TableState>()
            .Select(table => table with { NetRows = table.NetRows + rows[table.Id] }));

    /// <summary>The keys to write so that <paramref name="before"/> becomes this; an empty value removes its key.</summary>
    public Dictionary<string, byte[]> ChangesSince(StreamState before)
    {
        var values = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        if (Position is not null && !ReferenceEquals(Position, before.Position))
        {
            values[PositionKey] = JsonSerializer.SerializeToUtf8Bytes(Position, StateJson.Default.StreamPosition);
        }

        if (Tables != before.Tables)
        {
            foreach (var table in Tables.Values.Where(table => !ReferenceEquals(table, before.Tables.GetValueOrDefault(table.Id))))
            {
                values[TablePrefix + table.Id] = JsonSerializer.SerializeToUtf8Bytes(table, StateJson.Default.TableState);
            }

            foreach (string id in before.Tables.Keys.Where(id => !Tables.ContainsKey(id)))
            {
                values[TablePrefix + id] = [];
            }
        }

        return values;
    }

    private StreamState WithoutPartitionsOf(IEnumerable<TableState> owners)
    {
        var topics = owners.Select(owner => owner.Topic).ToHashSet(StringComparer.Ordinal);
        var partitions = Tables.Values.Where(table => table.Root is not null && topics.Contains(table.Topic));
        return this with { Tables = Tables.RemoveRange(partitions.Select(table => table.Id)) };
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

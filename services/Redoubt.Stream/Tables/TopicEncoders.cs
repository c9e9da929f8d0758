using Redoubt.Control.Streams;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Progress;

namespace Redoubt.Streaming.Tables;

/// <summary>Makes the encoder of a table's events, alike for its snapshot and its changes.</summary>
internal static class TopicEncoders
{
    /// <summary>In its root's topic, a partition's events have the root's name and order of columns.</summary>
    public static TableEncoder Of(StreamDefinition stream, StreamState state, TableState table, TableShape shape)
    {
        if (table.Root is not null)
        {
            var root = state.Tables[table.Topic];
            var ranks = (root.Layout?.Columns ?? []).ToDictionary(column => column.Name, column => column.Number, StringComparer.Ordinal);
            shape = shape with
            {
                Schema = root.Table.Schema,
                Name = root.Table.Name,
                Columns = [.. shape.Columns.Select(column => column with { Rank = ranks.GetValueOrDefault(column.Name, int.MaxValue) })],
            };
        }

        return new TableEncoder(stream, shape, table.Topic);
    }
}

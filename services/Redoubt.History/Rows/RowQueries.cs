using Npgsql;
using NpgsqlTypes;
using Redoubt.History.Changes;

namespace Redoubt.History.Rows;

/// <summary>Builds the queries of <see cref="RowReader"/>. Each has one parameter, a <c>tid[]</c>.</summary>
internal static class RowQueries
{
    /// <summary>The argument of <see cref="Ranges"/> that covers every block that a table can have.</summary>
    public static IReadOnlyList<BlockRange> Whole { get; } = [new(0, uint.MaxValue)];

    /// <summary>The parameter for ranges: the first tuple ID in each, and the first after it.</summary>
    public static NpgsqlTid[] Ranges(IEnumerable<BlockRange> ranges) =>
    [
        .. ranges.SelectMany(range =>
            (NpgsqlTid[])[new(range.First, 0), new((uint)Math.Min((long)range.First + range.Count, uint.MaxValue), 0)]),
    ];

    /// <summary>The IDs go as an untyped text, because Npgsql infers no type for an array of them.</summary>
    public static NpgsqlCommand Command(NpgsqlConnection session, string sql, NpgsqlTid[] tids)
    {
        string text = $"{{{string.Join(',', tids.Select(tid => $"\"({tid.BlockNumber},{tid.OffsetNumber})\""))}}}";
        var parameter = new NpgsqlParameter { Value = text, NpgsqlDbType = NpgsqlDbType.Unknown };
        return new NpgsqlCommand(sql, session) { Parameters = { parameter } };
    }

    /// <summary>Selects <c>ctid</c> and <c>xmin</c> of the rows in ranges, in the order of the file.</summary>
    public static string Versions(Table table) => InRanges(table, "t.ctid, t.xmin");

    /// <summary>Selects a sort key, <c>ctid</c>, <c>xmin</c>, <see cref="Row.Inexact"/> and the values, ordered by the first two.</summary>
    public static string Values(TablePair pair, bool earlier, bool inRanges, bool byVersion, bool isUtf8)
    {
        var table = earlier ? pair.Before! : pair.After!;
        string[] values =
        [
            .. pair.Columns.Select((column, i) => (earlier ? pair.EarlierColumns[i] : column) is { } stored
                ? $"t.{stored.Sql}{stored.TextCast}"
                : $"{SqlText.Literal(column.Missing)}::text"),
        ];
        string key = SortKey(pair, values) + (byVersion && pair.Key.Count == 0 ? " || xidsend(t.xmin)" : "");
        string inexact = Inexact((earlier ? pair.EarlierColumns : pair.Columns).OfType<Column>(), values, isUtf8);
        string list = string.Join(", ", [key, "t.ctid", "t.xmin", inexact, .. values]);
        return (inRanges ? InRanges(table, list) : $"SELECT {list} FROM ONLY {table.Sql} t WHERE t.ctid = ANY ($1::tid[])")
            + " ORDER BY 1, 2";
    }

    /// <summary>Computes <see cref="Row.Inexact"/>: the server tries a round trip through UTF-8 and nested XML's text.</summary>
    private static string Inexact(IEnumerable<Column> columns, string[] values, bool isUtf8)
    {
        string text = $"ROW({string.Join(", ", values)})::text";
        string[] losses =
        [
            .. isUtf8 ? [] : (string[])[$"convert_from(convert_to({text}, 'UTF8'), 'UTF8') <> {text} COLLATE \"C\""],
            .. columns.Where(column => column.HasNestedXml).Select(column =>
                $"record_image_ne(ROW(t.{column.Sql}), ROW({SqlText.TextOf($"t.{column.Sql}")}::{column.Type}))"),
        ];
        return losses.Length == 0 ? "NULL" : $"CASE WHEN {string.Join(" OR ", losses)} THEN sha256(convert_to({text}, 'SQL_ASCII')) END";
    }

    /// <summary><c>OFFSET 0</c> keeps the subquery, so that each range is one TID range scan.</summary>
    private static string InRanges(Table table, string list) =>
        "SELECT s.* FROM generate_series(1, cardinality($1::tid[]), 2) r (i), "
        + $"LATERAL (SELECT {list} FROM ONLY {table.Sql} t "
        + "WHERE t.ctid >= ($1::tid[])[r.i] AND t.ctid < ($1::tid[])[r.i + 1] OFFSET 0) s";

    /// <summary>Bytes that are equal if the key's texts are, or without a key all texts. Whole numbers sort as people expect.</summary>
    private static string SortKey(TablePair pair, string[] values)
    {
        string Part(int i)
        {
            string bytes = $"convert_to(format('%s', {values[i]}), 'SQL_ASCII')";
            return pair.Columns[i].IsNumeric ? $"int4send(length({bytes})) || {bytes}" : $"{bytes} || decode('00', 'hex')";
        }

        return pair.Key.Count > 0
            ? string.Join(" || ", pair.Key.Select(Part))
            : (values.Length > 0 ? $"substr({Part(0)}, 1, 32) || " : "")
                + $"sha256(convert_to(ROW({string.Join(", ", values)})::text, 'SQL_ASCII'))";
    }
}

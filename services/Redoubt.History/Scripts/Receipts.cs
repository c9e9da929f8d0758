using Npgsql;
using Redoubt.History.Changes;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Scripts;

/// <summary>
/// Lets a script see that deleted rows were already brought back, because it cannot read the log's marks. A transaction that brings rows
/// back adds a "receipt": a row of <c>pg_shseclabel</c> that describes no object (docs/internals/history.md). No dump copies it, and it is
/// not a schema change.
/// </summary>
internal static class Receipts
{
    private const string Prefix = "redoubt undo ";
    private const string All = "pg_catalog.pg_shseclabel WHERE objoid = 2 AND classoid = 0";
    private const string Database = "(SELECT oid::text FROM pg_catalog.pg_database WHERE datname = pg_catalog.current_database())";

    /// <summary>The statement that adds an undo's receipt, which has the range of the undone XIDs.</summary>
    public static string OfUndo(IReadOnlyCollection<ulong> xids) => Insert([Span(xids)]);

    /// <summary>The statement that adds a recovery's receipt, which has a mark for each replaced table.</summary>
    public static string OfRecovery(IEnumerable<uint> tables) => Insert(tables.Select(Replaced));

    /// <summary>The statement that deletes the receipts of earlier undos, once all of their rows have been taken back.</summary>
    public static string Withdraw(IEnumerable<ulong> undos) =>
        $"DELETE FROM {All} AND split_part(provider, ' in ', 1) = ANY ({Array(undos.Select(xid => $"{Prefix}{xid}"))})";

    /// <summary>PL/pgSQL that fails if a later receipt may concern the rows which the transactions deleted from the tables.</summary>
    public static async Task<string> GuardAsync(
        NpgsqlConnection connection, IReadOnlyCollection<ulong> xids, IEnumerable<uint> tables, CancellationToken cancellation)
    {
        string find = $"SELECT provider FROM {All} AND CASE WHEN starts_with(provider, '{Prefix}')\n"
            + $"      AND split_part(provider, ' in ', 2) IN ('', {Database})\n"
            + $"      THEN label::nummultirange && {Ranges([Span(xids), .. tables.Select(Replaced)])} END";
        var known = await connection.TextsAsync(find, cancellation);
        return $"IF NOT ARRAY({find}) <@ {Array(known)} THEN\n"
            + "    RAISE 'Nothing was changed, because these rows may be back already; undo --apply knows for certain.';\n  END IF";
    }

    private static string Insert(IEnumerable<string> ranges) =>
        $"INSERT INTO pg_catalog.pg_shseclabel\n    VALUES (2, 0, pg_catalog.concat('{Prefix}', pg_catalog.pg_current_xact_id(), ' in ',\n"
        + $"      {Database}), {Ranges(ranges)})";

    private static string Span(IReadOnlyCollection<ulong> xids) => $"[{xids.Min()},{xids.Max()}]";

    private static string Replaced(uint table) => Span([Mark.Replaced(table)]);

    private static string Ranges(IEnumerable<string> ranges) => $"'{{{string.Join(',', ranges)}}}'";

    private static string Array(IEnumerable<string> texts) => $"ARRAY[{string.Join(", ", texts.Select(SqlText.Literal))}]::text[]";
}

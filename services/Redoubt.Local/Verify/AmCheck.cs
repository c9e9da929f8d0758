using Npgsql;

namespace Redoubt.Local.Verify;

/// <summary>PostgreSQL's own checks in one database: <c>verify_heapam</c> on every table, <c>bt_index_check</c> on every B-tree.</summary>
internal static class AmCheck
{
    private const string What = "tables and indexes";

    /// <remarks>amcheck refuses any access method but the built-in ones, even one with the same handler.</remarks>
    private const string Relations =
        """
        SELECT c.oid, c.oid::regclass::text, a.amname::text, c.relpersistence = 'u', coalesce(i.indisvalid AND i.indisready, true)
        FROM pg_class c JOIN pg_am a ON a.oid = c.relam LEFT JOIN pg_index i ON i.indexrelid = c.oid
        WHERE c.relkind IN ('r', 't', 'm', 'i') AND c.relpersistence <> 't' ORDER BY c.relkind = 'i', 1
        """;

    public static async Task RunAsync(CheckSession session, CancellationToken cancellation)
    {
        var report = session.Report;
        var relations = new List<Relation>();
        foreach (var relation in await session.ListAsync(Relations, Relation.Read, cancellation))
        {
            if (!relation.IsValid)
            {
                report.NotChecked.Add(What, "the index is not valid, and no query uses it");
            }
            else if (relation.Method is "heap" or "btree")
            {
                relations.Add(relation);
            }
            else if (relation.Method != "brin")
            {
                report.NotChecked.Add(What, $"the access method {relation.Method} gets no check of its structure, only of its pages");
            }
        }

        if (await session.RequireExtensionAsync("amcheck", "1.3", What, relations.Count, cancellation) is not { } schema)
        {
            return;
        }

        long errorsBefore = report.AmcheckErrors;
        int tables = 0;
        int indexes = 0;
        foreach (var relation in relations)
        {
            string prefix = $"amcheck in {session.Database}: {relation.Name}";
            if (await session.TryAsync(What, relation.IsUnlogged, () => CheckAsync(relation, prefix), cancellation) is { } error)
            {
                report.AmcheckError($"{prefix}: {error.MessageText}");
            }
        }

        report.Step($"amcheck in {session.Database}: {tables} tables, {indexes} B-trees, {report.AmcheckErrors - errorsBefore} errors");

        async Task CheckAsync(Relation relation, string prefix)
        {
            // The casts select amcheck's own functions, whatever else its schema holds. bt_index_check complains by an error.
            if (relation.Method == "btree")
            {
                await session.ExecuteAsync($"SELECT {schema}.bt_index_check({relation.Oid}::regclass, true)", cancellation);
                indexes++;
                return;
            }

            string sql = $"""
                SELECT format('block %s item %s: %s', blkno, offnum, msg)
                FROM {schema}.verify_heapam({relation.Oid}::regclass, false, false, 'none'::text, NULL::bigint, NULL::bigint)
                """;
            foreach (string complaint in await session.ListAsync(sql, row => row.GetString(0), cancellation))
            {
                report.AmcheckError($"{prefix} {complaint}");
            }

            tables++;
        }
    }

    private sealed record Relation(uint Oid, string Name, string Method, bool IsUnlogged, bool IsValid)
    {
        public static Relation Read(NpgsqlDataReader row) =>
            new(row.GetFieldValue<uint>(0), row.GetString(1), row.GetString(2), row.GetBoolean(3), row.GetBoolean(4));
    }
}

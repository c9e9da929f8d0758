using Npgsql;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Fencing;

/// <summary>Counts the rows written in a database, by its statistics. These also show writes that no replication slot sees.</summary>
internal static class SourceWrites
{
    private const string Sum = $"""
        SELECT coalesce(sum(pg_stat_get_tuples_inserted(c.oid) + pg_stat_get_tuples_updated(c.oid)
            + pg_stat_get_tuples_deleted(c.oid)), 0)::bigint
        FROM {Scope.Relations} WHERE c.oid IN ('pg_largeobject'::regclass, 'pg_largeobject_metadata'::regclass)
          OR relkind = 'r' AND {Scope.UserRelation}
        """;

    /// <summary>Counts the writes to tables and large objects.</summary>
    public static Task<long> CountAsync(NpgsqlConnection source, CancellationToken cancellation) =>
        source.ScalarAsync<long>(Sum, cancellation);

    /// <summary>Counts only the writes to large objects, which fire no trigger and which no replication worker makes.</summary>
    public static Task<long> CountLargeObjectsAsync(NpgsqlConnection source, CancellationToken cancellation) =>
        source.ScalarAsync<long>($"{Sum} AND false", cancellation);

    /// <summary>Changes when a table is created, dropped, truncated or rewritten, which the counts miss.</summary>
    public static Task<long> FilesAsync(NpgsqlConnection source, CancellationToken cancellation) => source.ScalarAsync<long>(
        $"SELECT coalesce(sum(relfilenode::int8), 0)::int8 FROM {Scope.Relations} WHERE relkind = 'r' AND {Scope.UserRelation}",
        cancellation);

    /// <summary>Whether a count shows a write. A crash or a reset begins again at 0.</summary>
    public static bool HasGrown(long? before, long now) => before is not null && now != before && now > 0;

    /// <param name="table">Null when it is unknown.</param>
    public static string Warning(string database, string? table = null) =>
        $"{(table is null ? "Database" : $"Table {table} in database")} \"{database}\" of the old server took a write after the cutover, "
        + "which the new server lacks; stop the client that overrides default_transaction_read_only there, and compare the rows.";

    /// <summary>In unlogged tables and large objects. Null before PostgreSQL 15, whose statistics lag behind an ended session.</summary>
    public static async Task<long?> CountUnreplicatedAsync(NpgsqlConnection source, CancellationToken cancellation) =>
        source.PostgreSqlVersion.Major < 15 ? null : await source.ScalarAsync<long>($"{Sum} AND relpersistence = 'u'", cancellation);
}

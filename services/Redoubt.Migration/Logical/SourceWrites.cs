using Npgsql;
using Redoubt.Migration.Servers;

namespace Redoubt.Migration.Logical;

/// <summary>Counts the rows that a database has written, by its statistics. They show the writes that no slot shows.</summary>
internal static class SourceWrites
{
    private const string Sum = $"""
        SELECT coalesce(sum(pg_stat_get_tuples_inserted(c.oid) + pg_stat_get_tuples_updated(c.oid)
            + pg_stat_get_tuples_deleted(c.oid)), 0)::bigint
        FROM {Scope.Relations} WHERE c.oid IN ('pg_largeobject'::regclass, 'pg_largeobject_metadata'::regclass)
          OR relkind = 'r' AND {Scope.UserRelation}
        """;

    /// <summary>In tables and large objects.</summary>
    public static Task<long> CountAsync(NpgsqlConnection source, CancellationToken cancellation) =>
        source.ScalarAsync<long>(Sum, cancellation);

    /// <summary>In unlogged tables and large objects. Null before PostgreSQL 15, whose statistics lag behind an ended session.</summary>
    public static async Task<long?> CountUnreplicatedAsync(NpgsqlConnection source, CancellationToken cancellation) =>
        source.PostgreSqlVersion.Major < 15 ? null : await source.ScalarAsync<long>($"{Sum} AND relpersistence = 'u'", cancellation);
}

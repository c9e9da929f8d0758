using Npgsql;
using Redoubt.Migration.Servers;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Logical;

/// <summary>One table whose rows go from <c>COPY TO</c> into <c>COPY FROM</c>, as text in the source's encoding.</summary>
/// <param name="Name">The table's name, qualified and quoted.</param>
/// <param name="Columns">The quoted names of the columns that are not generated; empty when there are none.</param>
/// <param name="Bytes">The table's size without indexes.</param>
/// <param name="Rows">The estimated number of rows; not positive when that is unknown.</param>
/// <param name="Filter">
/// For a table of an extension, the <c>WHERE</c> clause of the user's rows, which may be empty; otherwise null.
/// </param>
internal sealed record TableCopy(string Name, string Columns, long Bytes, double Rows, string? Filter)
{
    /// <summary>The condition for the configuration tables of extensions, of which <c>pg_dump</c> copies the user's rows.</summary>
    public const string OfExtension = $"c.relkind = 'r' AND x.relid IS NOT NULL AND NOT {Scope.Skipped}";

    public const string OfExtensionButJobs = $"{OfExtension} AND n.nspname <> 'cron'";

    public const string Unlogged = $"c.relkind = 'r' AND c.relpersistence = 'u' AND {Scope.UserRelation}";

    /// <summary>The tables that meet a condition on <see cref="Scope.Relations"/>, the largest first.</summary>
    public static Task<List<TableCopy>> ListAsync(NpgsqlConnection source, string condition, CancellationToken cancellation) =>
        source.RowsAsync(
            $"""
            SELECT c.oid::regclass::text,
              coalesce((SELECT string_agg(concat('"', replace(attname, '"', '""'), '"'), ', ' ORDER BY attnum) FROM pg_attribute
                        WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = ''), ''),
              coalesce(pg_table_size(c.oid), 0), c.reltuples::float8, x.filter
            FROM {Scope.Relations}
              LEFT JOIN (SELECT u.* FROM pg_extension, unnest(extconfig, extcondition) u (relid, filter)) x ON x.relid = c.oid
            WHERE {condition} ORDER BY 3 DESC, 1
            """,
            row => new TableCopy(row.GetString(0), row.GetString(1), row.GetInt64(2), row.GetDouble(3), row.GetValue(4) as string),
            cancellation);

    /// <summary>Adds the source's rows, in the transactions that the two sessions are in.</summary>
    /// <param name="freeze">The target's transaction has truncated the table, so no later vacuum has to write its pages again.</param>
    /// <param name="progress">Receives the progress in steps that add up to <see cref="Bytes"/>.</param>
    public async Task RunAsync(
        NpgsqlConnection source, NpgsqlConnection target, bool freeze, CopyProgress? progress, CancellationToken cancellation)
    {
        string table = Columns.Length == 0 ? Name : $"{Name} ({Columns})";
        string encoding = $"ENCODING {Quote.Literal(source.PostgresParameters["server_encoding"])}";
        string rows = Filter is { Length: > 0 } ? $"(SELECT {Columns} FROM ONLY {Name} {Filter})" : table;

        // Neither stream is disposed of after an error: that would read the rest of the table, or commit a part of it.
        var reader = await source.BeginTextExportAsync($"COPY {rows} TO STDOUT ({encoding})", cancellation);
        var writer = await target.BeginTextImportAsync($"COPY {table} FROM STDIN ({encoding}{(freeze ? ", FREEZE" : "")})", cancellation);
        Stream from = reader.BaseStream, to = writer.BaseStream;
        byte[] buffer = new byte[1 << 16];
        long reported = 0;
        double done = 0;
        for (int length; (length = await from.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellation)) > 0;)
        {
            await to.WriteAsync(buffer.AsMemory(0, length), cancellation);
            done += Rows > 0 ? buffer.AsSpan(0, length).Count((byte)'\n') * Bytes / Rows : length;
            long now = Math.Min((long)done, Bytes);
            progress?.Add(now - reported);
            reported = now;
        }

        await from.DisposeAsync();
        await to.DisposeAsync();
        progress?.Add(Bytes - reported);
    }
}

namespace Redoubt.Streaming.Events;

/// <summary>What a session must have set for its values to read as <see cref="EventEncoder"/> expects, whatever the database sets.</summary>
internal static class SessionSettings
{
    /// <summary>
    /// One statement, for a replication connection and for one that copies. A SQL_ASCII database refuses to send invalid bytes as UTF-8,
    /// so it sends them unchecked. The last three settings make COPY return all rows, in the order of their ctids.
    /// </summary>
    public const string Sql = """
        SELECT pg_catalog.set_config('client_encoding',
                   CASE pg_catalog.getdatabaseencoding() WHEN 'SQL_ASCII' THEN 'SQL_ASCII' ELSE 'UTF8' END, false),
               pg_catalog.set_config('DateStyle', 'ISO, MDY', false),
               pg_catalog.set_config('IntervalStyle', 'postgres', false),
               pg_catalog.set_config('TimeZone', 'UTC', false),
               pg_catalog.set_config('extra_float_digits', '3', false),
               pg_catalog.set_config('bytea_output', 'hex', false),
               pg_catalog.set_config('lc_monetary', 'C', false),
               pg_catalog.set_config('search_path', 'pg_catalog', false),
               pg_catalog.set_config('quote_all_identifiers', 'off', false),
               pg_catalog.set_config('row_security', 'off', false),
               pg_catalog.set_config('synchronize_seqscans', 'off', false),
               pg_catalog.set_config('max_parallel_workers_per_gather', '0', false)
        """;
}

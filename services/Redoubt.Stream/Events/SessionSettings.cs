namespace Redoubt.Streaming.Events;

/// <summary>The settings under which values read as <see cref="EventEncoder"/> expects, whatever the database sets.</summary>
internal static class SessionSettings
{
    /// <summary>For sessions that decode or copy. The last three make COPY return all rows, in the order of their ctids.</summary>
    public static IReadOnlyList<(string Name, string Value)> Values { get; } =
    [
        ("DateStyle", "ISO, MDY"),
        ("IntervalStyle", "postgres"),
        ("TimeZone", "UTC"),
        ("extra_float_digits", "3"),
        ("bytea_output", "hex"),
        ("lc_monetary", "C"),
        ("search_path", "pg_catalog"),
        ("quote_all_identifiers", "off"),
        ("row_security", "off"),
        ("synchronize_seqscans", "off"),
        ("max_parallel_workers_per_gather", "0"),
    ];

    /// <summary>Their <c>client_encoding</c>. A SQL_ASCII database fails on invalid bytes when it is asked for UTF-8.</summary>
    /// <param name="serverEncoding">The database's <c>server_encoding</c>.</param>
    public static string ClientEncodingFor(string serverEncoding) => serverEncoding == "SQL_ASCII" ? serverEncoding : "UTF8";
}

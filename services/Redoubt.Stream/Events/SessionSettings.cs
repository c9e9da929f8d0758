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
}

using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Migration.Servers;

namespace Redoubt.Migration.Logical;

/// <summary>The parameters of a server's configuration that change what statements mean. No dump carries them.</summary>
internal static partial class ServerDefaults
{
    /// <summary>One that a database or role sets is copied with that.</summary>
    private const string Known = """
        SELECT name, setting FROM pg_catalog.pg_settings WHERE source NOT IN ('database', 'user', 'database user', 'client') AND name IN (
          'TimeZone', 'timezone_abbreviations', 'DateStyle', 'IntervalStyle', 'search_path', 'default_transaction_isolation',
          'default_text_search_config', 'standard_conforming_strings', 'backslash_quote', 'array_nulls', 'transform_null_equals',
          'bytea_output', 'extra_float_digits', 'xmlbinary', 'xmloption', 'lc_monetary', 'lc_numeric', 'lc_time', 'lo_compat_privileges')
        """;

    /// <summary>An application's own, which only the files show.</summary>
    private const string Custom = """
        SELECT name, setting FROM pg_catalog.pg_file_settings
        WHERE name LIKE '%.%' AND applied AND name NOT IN (SELECT name FROM pg_catalog.pg_settings)
        """;

    public static async Task<Dictionary<string, string>> ReadAsync(Endpoint side, string database, CancellationToken cancellation)
    {
        await using var session = await side.OpenAsApplicationAsync(database, cancellation);
        bool seesFiles = session.PostgresParameters["is_superuser"] == "on";
        var rows = await session.RowsAsync(
            seesFiles ? $"{Known} UNION ALL {Custom}" : Known, row => (Name: row.GetString(0), Value: row.GetString(1)), cancellation);
        return rows.DistinctBy(row => row.Name).ToDictionary();
    }

    /// <summary>Sets those of the source for the target's database, where its server has others.</summary>
    public static async Task CarryAsync(
        ImportRun run, Dictionary<string, string> ofSource, NpgsqlConnection target, CancellationToken cancellation)
    {
        var present = await ReadAsync(run.Target, target.Database, cancellation);
        foreach (var (name, value) in ofSource.Where(setting => Plain(setting.Value) != Plain(present.GetValueOrDefault(setting.Key, ""))))
        {
            string alter = $"ALTER DATABASE {Sql.Identifier(target.Database)} {Statements.Set($"{name}={value}")}";
            run.Warn(await target.TryAsync(alter, cancellation) is { } error
                ? $"The source's {name} cannot be set in database \"{target.Database}\" of the target: {error}."
                : $"The source's configuration has another {name} than the target's, so the copied databases set it.");
        }
    }

    private static string Plain(string value) => Synonym().Replace(value, "");

    [GeneratedRegex(@"^(?:(?:Etc/)?(?:UTC|GMT)|POSIX|C(?:\.utf-?8)?)$", RegexOptions.IgnoreCase)]
    private static partial Regex Synonym();
}

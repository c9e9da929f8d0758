using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Control.Postgres;
using Redoubt.Migration.Checks;
using Redoubt.Migration.Servers;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Logical;

/// <summary>Copies the parameters of a server's configuration that change what statements mean. No dump carries them.</summary>
internal static partial class ServerDefaults
{
    /// <summary>Leaves out a parameter that the database sets, which is copied with the database.</summary>
    private const string Known = """
        pg_catalog.pg_settings s WHERE NOT EXISTS (
          SELECT FROM pg_catalog.pg_db_role_setting LEFT JOIN pg_catalog.pg_database d ON d.oid = setdatabase, unnest(setconfig) own
          WHERE setrole = 0 AND starts_with(own, s.name || '=') AND (datname = current_database() OR setdatabase = 0 AND source <> 'global')
        ) AND name IN (
          'TimeZone', 'timezone_abbreviations', 'DateStyle', 'IntervalStyle', 'search_path', 'default_transaction_isolation',
          'default_text_search_config', 'standard_conforming_strings', 'backslash_quote', 'array_nulls', 'transform_null_equals',
          'bytea_output', 'extra_float_digits', 'xmlbinary', 'xmloption', 'lc_monetary', 'lc_numeric', 'lc_time', 'lo_compat_privileges')
        """;

    /// <summary>SQL for whether the session has a value of its own, which hides the server's default.</summary>
    private const string IsHidden = "source IN ('user', 'database user', 'client')";

    private const string Shown = $"SELECT name, setting FROM {Known} AND NOT {IsHidden}";

    /// <summary>An application's own and the hidden ones, which only the files show. A volume's id is no default.</summary>
    private const string InFiles = $"""
        SELECT coalesce(hidden.name, f.name), setting FROM pg_catalog.pg_file_settings f
          LEFT JOIN (SELECT name FROM {Known} AND {IsHidden}) hidden ON lower(hidden.name) = lower(f.name)
        WHERE applied AND (hidden.name IS NOT NULL OR f.name LIKE '%.%' AND f.name NOT IN (SELECT name FROM pg_catalog.pg_settings))
          AND f.name <> '{VolumeParameter.Name}'
        """;

    /// <summary>An obstacle for each hidden default that <see cref="ReadAsync"/> did not find.</summary>
    public static async Task<IEnumerable<Obstacle>> UnknownAsync(
        Endpoint source, string database, IEnumerable<string> found, CancellationToken cancellation)
    {
        await using var session = await source.OpenAsApplicationAsync(database, cancellation);
        var hidden = await session.TextsAsync($"SELECT name FROM {Known} AND {IsHidden}", cancellation);
        return hidden.Except(found).Select(name => Consents.Ask(
            source.Server.Skips, Consents.DefaultOf + name, "hidden-setting", null,
            $"The source's default for {name} is not carried over, because user \"{session.UserName}\" has a value that hides it.",
            "Remove that from the role or the connection's options, or set the default on the source with ALTER DATABASE."));
    }

    public static async Task<Dictionary<string, string>> ReadAsync(Endpoint side, string database, CancellationToken cancellation)
    {
        await using var session = await side.OpenAsApplicationAsync(database, cancellation);
        bool seesFiles = session.PostgresParameters["is_superuser"] == "on";
        var rows = await session.RowsAsync(
            seesFiles ? $"{Shown} UNION ALL {InFiles}" : Shown, row => (Name: row.GetString(0), Value: row.GetString(1)), cancellation);
        return rows.DistinctBy(row => row.Name).ToDictionary();
    }

    /// <summary>Sets the source's defaults on the target's database, where the target's server has other values.</summary>
    public static async Task CarryAsync(
        ImportRun run, Dictionary<string, string> ofSource, NpgsqlConnection target, CancellationToken cancellation)
    {
        var present = await ReadAsync(run.Target, target.Database, cancellation);
        foreach (var (name, value) in ofSource.Where(setting => Plain(setting.Value) != Plain(present.GetValueOrDefault(setting.Key, ""))))
        {
            string alter = $"ALTER DATABASE {Quote.Name(target.Database)} {SetClause.For($"{name}={value}")}";
            if (await target.TryAsync(alter, cancellation) is { } error)
            {
                string problem = $"The source's default for {name} cannot be set on the target: {error}.";
                const string Fix = "Set it in the target's configuration.";
                run.Require([Consents.Ask(run.Skips, Consents.DefaultOf + name, "setting", target.Database, problem, Fix)]);
            }
            else
            {
                run.Warn($"The source's configuration has another {name} than the target's, so the copied databases set it.");
            }
        }
    }

    private static string Plain(string value) => Synonym().Replace(value, "");

    [GeneratedRegex(@"^(?:(?:Etc/)?(?:UTC|GMT)|POSIX|C(?:\.utf-?8)?)$", RegexOptions.IgnoreCase)]
    private static partial Regex Synonym();
}

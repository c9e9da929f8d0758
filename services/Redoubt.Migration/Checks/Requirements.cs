using Npgsql;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Checks;

/// <summary>What one database of the source needs from the target's installation: extensions, locales and compression methods.</summary>
internal sealed class Requirements(
    string database, List<(string Name, string Version)> extensions, List<(string Kind, string Name)> locales)
{
    /// <summary>The column with the locale of ICU has another name in 15 and in 17, and 14 has no provider for a database.</summary>
    private const string Locales = """
        WITH d (j) AS (SELECT to_jsonb(d) FROM pg_database d WHERE datname = current_database()),
        used (id) AS (
          SELECT attcollation FROM pg_attribute WHERE attrelid >= 16384 UNION SELECT typcollation FROM pg_type WHERE oid >= 16384
          UNION SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass AND objid >= 16384
          UNION SELECT oid FROM pg_collation WHERE oid >= 16384)
        SELECT DISTINCT 'c', locale FROM d, unnest(ARRAY[j ->> 'datcollate', j ->> 'datctype']) locale
        UNION SELECT 'i', '' FROM d WHERE j ->> 'datlocprovider' = 'i'
        UNION SELECT 'i', '' FROM pg_collation JOIN used ON id = oid WHERE collprovider = 'i'
        UNION SELECT 'c', locale FROM pg_collation JOIN used ON id = oid, unnest(ARRAY[collcollate, collctype]::text[]) locale
          WHERE collprovider = 'c' AND oid >= 16384
        UNION SELECT 'name', collname::text FROM pg_collation JOIN used ON id = oid WHERE collprovider <> 'd' AND oid < 16384
        UNION SELECT 'lz4', '' FROM pg_attribute WHERE attcompression = 'l'
        ORDER BY 1, 2
        """;

    private const string Available = """
        SELECT default_version, superuser AND NOT trusted FROM pg_available_extensions e
        JOIN pg_available_extension_versions v ON v.name = e.name AND version = default_version WHERE e.name = $1
        """;

    /// <summary>Extensions that cannot be created unless their library is preloaded.</summary>
    private static readonly string[] Preloaded = ["pg_cron", "pgaudit", "pglogical", "pg_squeeze"];

    public static async Task<Requirements> ReadAsync(NpgsqlConnection source, CancellationToken cancellation)
    {
        const string Extensions = "SELECT extname::text, extversion FROM pg_extension WHERE extname <> 'plpgsql' ORDER BY 1";
        return new Requirements(
            source.Database,
            await source.RowsAsync(Extensions, row => (row.GetString(0), row.GetString(1)), cancellation),
            await source.RowsAsync(Locales, row => (row.GetString(0), row.GetString(1)), cancellation));
    }

    /// <summary>The requirements that the target does not meet. The connection may be to any of its databases.</summary>
    public async Task<List<Obstacle>> UnmetAsync(
        NpgsqlConnection connection, ServerFacts source, ServerFacts target, CancellationToken cancellation)
    {
        List<Obstacle> found = [];
        string? subject = null;
        void Add(Severity severity, string code, string problem, string fix) =>
            found.Add(new(severity, code, database, problem, fix) { Subject = severity == Severity.Blocker ? subject : null });
        string Install(string what) => target.IsRedoubt
            ? $"Run the cluster on a PostgreSQL with {what}: spec.postgres.extensions or spec.postgres.image on Kubernetes, "
                + "REDOUBT_PG_BIN on one machine."
            : $"Install {what} on the target.";

        foreach (var (name, version) in extensions)
        {
            subject = $"extension {await connection.ScalarAsync<string>("SELECT quote_ident($1)", cancellation, name)}";
            var offered = await connection.RowsAsync(Available, row => (row.GetString(0), row.GetBoolean(1)), cancellation, name);
            if (offered is not [var (newest, needsSuperuser)])
            {
                Add(Severity.Blocker, "extension", $"The target lacks the extension {name}.", Install(name));
            }
            else if (needsSuperuser && !target.Is("administrator"))
            {
                Add(Severity.Blocker, "extension-right", $"Only a superuser can create the extension {name} on the target.",
                    "Connect to the target as a superuser.");
            }
            else if (Preloaded.Contains(name) && !target["shared_preload_libraries"].Contains(name, StringComparison.Ordinal))
            {
                Add(target.Is("superuser") ? Severity.Blocker : Severity.Warning, "preload",
                    $"The extension {name} works only when its library is preloaded on the target.",
                    target.Set("shared_preload_libraries", name));
            }
            else if (newest != version)
            {
                Add(Severity.Warning, "extension-version", $"The extension {name} has version {version}, and gets {newest} on the target.",
                    "Read its release notes for changes that affect the application.");
            }
        }

        subject = null;
        foreach (var (kind, name) in locales)
        {
            string? lack = kind switch
            {
                "c" when !await HasLocaleAsync(connection, name, cancellation) => $"the locale {name}",
                "i" when target["version i"] is "" => "ICU",
                "lz4" when !target.Is("lz4") => "lz4",
                "name" when !await connection.ScalarAsync<bool>("SELECT true FROM pg_collation WHERE collname = $1", cancellation, name) =>
                    $"the collation {name}",
                _ => null,
            };
            if (lack is not null)
            {
                Add(Severity.Blocker, kind == "lz4" ? "compression" : "collation", $"The target lacks {lack}.", Install(lack));
            }
        }

        foreach (var (kind, library) in new[] { ("c", "the C library"), ("i", "ICU") })
        {
            var (ours, theirs) = (source["version " + kind], target["version " + kind]);
            if (ours != theirs && ours != "" && theirs != "" && locales.Exists(one => one.Kind == kind && !IsBytewise(one.Name)))
            {
                Add(Severity.Warning, "collation-version",
                    $"The collations of {library} have version {ours} on the source and {theirs} on the target, so some text may sort "
                    + "differently. All indexes are built anew.",
                    "Check queries and partition bounds that depend on the order of text.");
            }
        }

        return found;
    }

    private static bool IsBytewise(string locale) => locale is "C" or "POSIX" || locale.StartsWith("C.", StringComparison.Ordinal);

    /// <summary>Whether the server's C library has the locale. It sets <c>lc_time</c> for one statement, which any user may do.</summary>
    private static async Task<bool> HasLocaleAsync(NpgsqlConnection connection, string locale, CancellationToken cancellation)
    {
        try
        {
            await connection.ExecuteAsync("SELECT set_config('lc_time', $1, true)", cancellation, locale);
            return true;
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InvalidParameterValue)
        {
            return false;
        }
    }
}

using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Migration.Catalogs;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Physical;

/// <summary>Checks that the cluster's programs can run the source's files: the build, libraries, extensions and collations.</summary>
internal sealed class TargetNeeds
{
    private const string OtherImage = "Give the cluster the source's image or programs, or import without --physical.";

    private const string Build = """
        SELECT format('%s, catalog %s, alignment %s, blocks of %s, %s to a file, WAL blocks of %s, names of %s, %s index columns',
          substring(version() FROM ' on ([^-,]+)'), catalog_version_no, max_data_alignment, database_block_size, blocks_per_segment,
          wal_block_size, max_identifier_length, max_index_columns)
        FROM pg_control_init(), pg_control_system()
        """;

    private const string DatabaseLocales = """
        SELECT datlocprovider::text, coalesce(datlocale, datcollate), coalesce(pg_database_collation_actual_version(oid), '')
        FROM pg_database UNION SELECT 'c', unnest(ARRAY[datcollate, datctype]), NULL FROM pg_database
        """;

    /// <summary>Of the hundreds that initdb imports, only those in use count. pg_depend has no rows for the built-in ones.</summary>
    private const string Collations = """
        WITH used AS MATERIALIZED (
          SELECT * FROM pg_collation WHERE collprovider <> 'd' AND oid IN (
            SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass
            UNION SELECT attcollation FROM pg_attribute UNION SELECT oid FROM pg_collation WHERE oid >= 16384))
        SELECT collprovider::text, coalesce(colllocale, collcollate), coalesce(pg_collation_actual_version(oid), '')
        FROM used UNION SELECT 'c', unnest(ARRAY[collcollate, collctype]), NULL FROM used WHERE collprovider = 'c'
        """;

    private const string Libraries = """
        SELECT DISTINCT probin FROM pg_proc JOIN pg_language l ON l.oid = prolang WHERE lanname = 'c' AND pg_proc.oid >= 16384
        """;

    private const string UsesLz4 = """
        SELECT current_setting('default_toast_compression') = 'lz4' OR EXISTS (SELECT FROM pg_attribute WHERE attcompression = 'l')
        """;

    /// <summary>By the query for the cluster: a function that turns its answer into a finding, or into null if the need is met.</summary>
    private readonly Dictionary<string, Func<string?, ImportFinding?>> _needs = [];
    private readonly List<(string Name, string Value)> _settings = [];

    public async Task AddServerAsync(NpgsqlConnection session, CancellationToken cancellation)
    {
        string? build = await session.ScalarAsync<string>(Build, cancellation);
        _needs[Build] = here => here == build ? null
            : new(true, $"The source's PostgreSQL is built differently ({build}) from the cluster's ({here}).", OtherImage);
        await AddLocalesAsync(session, DatabaseLocales, cancellation);
        foreach (var (library, user) in await LoginLibraries.ListAsync(session, cancellation))
        {
            AddLibrary(library, $"A setting of {user} preloads the library {library}, which the cluster lacks.");
        }
    }

    /// <summary>Notes the source's parameters that the cluster's user has not set. Its configuration files are not copied.</summary>
    public void AddSettings(IEnumerable<(string Name, string Value)> settings, PhysicalTarget target) =>
        _settings.AddRange(settings.Where(setting => !target.Parameters.Keys.Contains(setting.Name, StringComparer.OrdinalIgnoreCase)));

    public async Task AddDatabaseAsync(NpgsqlConnection session, CancellationToken cancellation)
    {
        string where = $"Database \"{session.Database}\"";
        await AddLocalesAsync(session, Collations, cancellation);
        const string Extensions = "SELECT extname::text, extversion FROM pg_extension";
        foreach (var (name, version) in await session.RowsAsync(Extensions, row => (row.GetString(0), row.GetString(1)), cancellation))
        {
            _needs.TryAdd(
                $"SELECT default_version FROM pg_available_extensions WHERE name = {Quote.Literal(name)} "
                + $"AND {Quote.Literal(version)} <> ''",
                here => here switch
                {
                    null => new(true, $"{where} has the extension {name}, which the cluster lacks.", OtherImage),
                    _ when IsNewer(version, here) => new(true, $"{where} has {name} {version}, but the cluster only {here}.", OtherImage),
                    _ => null,
                });
        }

        foreach (string library in await session.TextsAsync(Libraries, cancellation))
        {
            AddLibrary(library, $"{where} has functions in the library {library}, which the cluster lacks.");
        }

        if (await session.ScalarAsync<bool>(UsesLz4, cancellation))
        {
            _needs.TryAdd(
                "SELECT set_config('default_toast_compression', 'lz4', true)",
                here => here is not null ? null
                    : new(true, $"{where} compresses values with lz4, which the cluster's programs lack.", OtherImage));
        }
    }

    public async Task<List<ImportFinding>> UnmetAsync(PhysicalTarget target, CancellationToken cancellation)
    {
        var needs = _needs.ToList();
        var defaults = _settings.Select(s => $"SELECT boot_val FROM pg_settings WHERE name = {Quote.Literal(s.Name)}");
        var answers = await target.AskAsync([.. needs.Select(need => need.Key), .. defaults], cancellation);
        List<ImportFinding> found = [.. needs.Select((need, i) => need.Value(answers[i])).OfType<ImportFinding>()];
        string[] differing = [.. _settings.Where((s, i) => !IsUsual(s.Name, s.Value, answers[needs.Count + i]))
            .Select(s => $"{s.Name} = {Quote.Literal(s.Value)}")];
        string examples = differing is [] ? "" : $", such as {string.Join(", ", differing)}";
        found.Add(new(
            false,
            $"The source's pg_hba.conf and parameters are not copied{examples}.",
            "Give the cluster those that the application needs before the cutover."));
        return found;
    }

    private static bool IsUsual(string name, string value, string? byDefault) =>
        string.Equals(value, byDefault, StringComparison.OrdinalIgnoreCase)
        || (name, value) is ("default_text_search_config", "pg_catalog.english")
        || value is "UTC" or "Etc/UTC" or "C" or "C.UTF-8" or "iso, mdy";

    private static bool IsNewer(string version, string than) =>
        Version.TryParse(version, out var a) && Version.TryParse(than, out var b) && a > b;

    private void AddLibrary(string library, string problem)
    {
        string path = Quote.Literal(library.Contains('/') ? library : "$libdir/" + library);
        _needs.TryAdd(
            $"SELECT max((pg_stat_file(replace({path}, '$libdir', replace(folder, '$libdir', setting)) || suffix, true)).size) "
            + "FROM pg_config, unnest(ARRAY['', '.so']) suffix, string_to_table(current_setting('dynamic_library_path'), ':') folder "
            + "WHERE name = 'PKGLIBDIR'",
            size => size is not null ? null : new(true, problem, OtherImage));
    }

    /// <summary>Adds a need for each locale that the query selects. A row without a version asks only for the locale to exist.</summary>
    private async Task AddLocalesAsync(NpgsqlConnection session, string query, CancellationToken cancellation)
    {
        var rows = await session.RowsAsync(
            query, row => (row.GetString(0), row.GetString(1), row.IsDBNull(2) ? null : row.GetString(2)), cancellation);
        foreach (var (provider, locale, version) in rows)
        {
            string name = Quote.Literal(locale);
            _needs.TryAdd(
                version is null ? $"SELECT set_config('lc_time', {name}, true)"
                : $"UPDATE pg_database SET datlocprovider = '{provider}', datcollate = {name}, datlocale = {name} WHERE oid = 1;"
                    + "SELECT coalesce(pg_database_collation_actual_version(1), '')",
                here => here switch
                {
                    null => new(true, $"The source uses the locale {locale}, which the cluster lacks.", OtherImage),
                    _ when version is null || here == version => null,
                    _ => new(true, $"The collation {locale} has version {version} on the source and {here} in the cluster, so copied "
                        + "indexes could miss rows.", OtherImage),
                });
        }
    }
}

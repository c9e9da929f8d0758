using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Migration.Catalogs;
using Redoubt.Migration.Fencing;
using Redoubt.Migration.Servers;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Schemas;

/// <summary>One database's schema by <c>pg_dump</c>, without what is skipped, and without privileges and settings.</summary>
/// <param name="Tables">The entries that come before the rows (the pre-data section).</param>
/// <param name="Indexes">The entries that come after the rows: indexes, constraints, triggers and policies.</param>
internal sealed partial record SchemaDump(List<DumpEntry> Tables, List<DumpEntry> Indexes)
{
    private const string Options =
        $"-c standard_conforming_strings=on -c role=none -c statement_timeout=0 -c idle_session_timeout=0 {LoginFence.Pass}";

    /// <summary>An entry also creates parts of its object, such as a table's checks, and so needs their operators too.</summary>
    private const string Describe = $"""
        WITH uses AS MATERIALIZED ({Comparisons.Uses}),
        paths (class, id, path) AS (
          SELECT class, id, string_agg(path, ', ') FROM (
            SELECT class, id, path FROM uses
            UNION SELECT refclassid, refobjid, path FROM uses JOIN pg_depend ON (classid, objid) = (class, id) WHERE deptype IN ('a', 'i')
            UNION SELECT r.tableoid, r.oid, path FROM uses JOIN pg_rewrite r ON class = 'pg_class'::regclass AND ev_class = id) p
          GROUP BY 1, 2),
        entries (class, id, position) AS (
          SELECT coalesce(c.tableoid, class::oid), coalesce(c.oid, id::oid), position
          FROM unnest($1, $2, $3, $4) WITH ORDINALITY e (class, id, schema, relation, position)
            LEFT JOIN ({Scope.Relations}) ON nspname = schema AND relname = relation)
        SELECT class, id, CASE WHEN class <> 0 THEN (SELECT type || ' ' || identity FROM pg_identify_object(class, id, 0)) END, path
        FROM entries LEFT JOIN paths USING (class, id) ORDER BY position
        """;

    /// <summary>pg_dump would lock them, for which the user may lack the right.</summary>
    private const string SkippedTables = $"""
        SELECT c.tableoid, c.oid, format('--exclude-table="%s"."%s"', replace(nspname, '"', '""'), replace(relname, '"', '""'))
        FROM {Scope.Relations} WHERE relkind IN ('r', 'p') AND {Scope.Skipped}
        """;

    public delegate Task<(int Status, string Error, string Output)> Program(
        IEnumerable<string> arguments, string? password, CancellationToken cancellation);

    public required string Database { get; init; }

    /// <summary>What follows the name in <c>CREATE DATABASE</c>.</summary>
    public required string Definition { get; init; }

    /// <summary>The result of <see cref="Comparisons.Uses"/>.</summary>
    public required List<((uint Class, uint Id) Address, string Name, string Operators)> Uses { get; init; }

    public IEnumerable<DumpEntry> Entries => Tables.Concat(Indexes);

    /// <param name="session">In that database, and in the snapshot if there is one.</param>
    /// <param name="snapshot">Null: as it is now, and a table's lock is not waited for long.</param>
    public static async Task<SchemaDump> ReadAsync(
        Program pgDump, Endpoint server, NpgsqlConnection session, string? snapshot, CancellationToken cancellation)
    {
        var (database, skips) = (session.Database, server.Server.Skips);
        var skipped = await Skips.FindAsync(session, skips.Names, cancellation);
        var excluded = await session.RowsAsync(SkippedTables, row => (Address: row.Address(), Option: row.GetString(2)), cancellation);
        _ = skips.Use(excluded.SelectMany(table => skipped[table.Address]));
        string[] common =
        [
            snapshot is null ? "--lock-wait-timeout=30s" : $"--snapshot={snapshot}", .. excluded.Select(table => table.Option),
            $"--exclude-schema={Scope.OwnSchema}", "--schema-only", "--no-acl", "--no-blobs", "--no-subscriptions", "--no-tablespaces",
            "--quote-all-identifiers", "--verbose", "--encoding=UTF8", "--no-password",
            server.ToConninfo(database, Endpoint.ApplicationName, Options),
        ];
        var sections = await Task.WhenAll(SectionAsync("--section=pre-data", "--create"), SectionAsync("--section=post-data"));
        await NameAsync(session, [.. sections[0], .. sections[1]], cancellation);
        string create = sections[0].First(entry => entry.Type == "DATABASE").Statements[0];
        foreach (var section in sections)
        {
            section.RemoveAll(entry => skips.Use(skipped[entry.Address]) || skips.Has(database, entry.Name) || Own().IsMatch(entry.Name));
            section.ForEach(entry => entry.Statements.RemoveAll(sql => entry.IsOfDatabase && (sql == create || Setting().IsMatch(sql))));
        }

        return new SchemaDump(sections[0], sections[1])
        {
            Database = database,
            Definition = create[$"CREATE DATABASE {Quote.Name(database)}".Length..],
            Uses = (await UsesAsync(session, cancellation)).FindAll(use => !skipped.Contains(use.Address)),
        };

        async Task<List<DumpEntry>> SectionAsync(params string[] section)
        {
            var (status, error, output) = await pgDump([.. section, .. common], server.Uri?.Password, cancellation);
            string cause = error[Math.Max(0, error.IndexOf("error: ", StringComparison.Ordinal))..].Trim().ReplaceLineEndings(" ");
            return status == 0 ? DumpEntry.Parse(output) : throw new CliException(
                $"pg_dump fails for database \"{database}\" of {server.Server}: {cause[..Math.Min(cause.Length, 500)]}");
        }
    }

    public static Task<List<((uint Class, uint Id) Address, string Name, string Operators)>> UsesAsync(
        NpgsqlConnection session, CancellationToken cancellation) =>
        session.RowsAsync(Comparisons.Uses, row => (row.Address(), row.GetString(2), row.GetString(3)), cancellation);

    /// <summary>pg_dump names the provider, which PostgreSQL 14 does not know.</summary>
    public string CreateDatabase(string name, int major) => $"CREATE DATABASE {Quote.Name(name)}"
        + (major < 15 ? Definition.Replace(" LOCALE_PROVIDER = libc", "", StringComparison.Ordinal) : Definition);

    private static async Task NameAsync(NpgsqlConnection session, DumpEntry[] entries, CancellationToken cancellation)
    {
        var rows = await session.RowsAsync(
            Describe, row => (row.Address(), row.GetValue(2) as string, row.GetValue(3) as string), cancellation,
            Array.ConvertAll(entries, entry => (long)entry.Address.Class), Array.ConvertAll(entries, entry => (long)entry.Address.Id),
            Array.ConvertAll(entries, entry => entry.Schema), Array.ConvertAll(entries, entry => entry.IsOfRelation ? entry.Tag : ""));
        foreach (var (entry, (address, name, path)) in entries.Zip(rows))
        {
            (entry.Address, entry.Path) = (address, path ?? "");
            entry.Name = (entry.IsNote ? $"{entry.Type.ToLowerInvariant()} on " : "") + (name ?? entry.Tag);
        }
    }

    [GeneratedRegex($@"\bpublication {Scope.OwnSchema}_|^trigger {Scope.OwnSchema} on ")]
    private static partial Regex Own();

    [GeneratedRegex("""^ALTER (?:ROLE (?:"[^"]*")+ IN )?DATABASE (?:"[^"]*")+ SET """)]
    private static partial Regex Setting();
}

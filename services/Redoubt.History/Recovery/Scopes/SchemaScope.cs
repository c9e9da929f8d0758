using Npgsql;
using Redoubt.Control.History;
using Redoubt.Control.Values;
using Redoubt.History.Recovery.Restoring;
using Redoubt.History.Rows;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Scopes;

/// <summary>Plans <c>recover schema</c>: what the schema had and the live database lacks, or a copy of all of it.</summary>
internal sealed class SchemaScope(Sessions sessions, HistoryRequest request, RecoveryReport report, CancellationToken cancellation)
{
    /// <summary>The objects in the schema $1, without the members of extensions, each with its <c>relkind</c>.</summary>
    private const string Members = """
        SELECT classid, objid, coalesce(relkind::text, '') FROM pg_depend d LEFT JOIN pg_class c ON (c.tableoid, c.oid) = (classid, objid)
        WHERE refclassid = 'pg_namespace'::regclass AND refobjid = $1::oid
          AND NOT EXISTS (
            SELECT FROM pg_depend e WHERE (e.classid, e.objid, e.objsubid) = (d.classid, d.objid, 0) AND e.deptype IN ('e', 'i'))
        ORDER BY 2
        """;

    public static async Task<bool> HasAsync(NpgsqlConnection past, string text, CancellationToken cancellation) =>
        await FindAsync(past, await ParseAsync(past, text, cancellation), cancellation) is not null;

    public async Task<RecoveryPlan> PlanAsync(IRecoveryHost host)
    {
        string name = await ParseAsync(sessions.Past, sessions.FromUser(request.Recovered[0]), cancellation);
        report.Source = report.Target = SqlIdentifier.QuoteIfNeeded(name);
        var schema = await FindAsync(sessions.Past, name, cancellation) ?? throw new HistoryException(
            $"Schema {report.Source} did not exist in database {SqlText.Name(sessions.PastDatabase.Name)} at that point",
            $"{request.Advice("history")} shows when its tables were dropped.");
        if (await sessions.Past.ScalarAsync<bool>(
            "SELECT EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = ($1::oid, $2::oid, 'e'))",
            cancellation, schema.Arguments))
        {
            throw new HistoryException(
                $"Schema {report.Source} belongs to an extension", "create the extension, and recover its tables with --replace.");
        }

        var plan = new RecoveryPlan { Schema = schema, IsCopy = request.As is not null };
        await Renames.FollowRolesAsync(sessions, [schema], report, cancellation);
        await (request.As is { } copy ? PlanCopyAsync(plan, schema, name, copy) : PlanMissingAsync(plan, schema, host));
        plan.Sequences.AddRange(await sessions.Past.OidsAsync(
            "SELECT oid FROM pg_class WHERE relnamespace = $1::oid AND relkind = 'S'", cancellation, (long)schema.Oid));
        return plan;
    }

    private static async Task<string> ParseAsync(NpgsqlConnection connection, string text, CancellationToken cancellation)
    {
        string? name = null;
        try
        {
            name = await connection.ScalarAsync<string>(
                "SELECT p[1] FROM parse_ident($1) p WHERE cardinality(p) = 1 AND octet_length(p[1]) < 64", cancellation, text);
        }
        catch (PostgresException e) when (e.SqlState[..2] == "22" && e.SqlState != PostgresErrorCodes.UntranslatableCharacter)
        {
            // Refused below.
        }

        if (name is null or "information_schema" || name.StartsWith("pg_", StringComparison.Ordinal))
        {
            throw new HistoryException(
                $"{UserText.Quote(text)} is not the name of a user's schema", "write it as in SQL and within 63 bytes, such as sales.");
        }

        return name;
    }

    private static async Task<CatalogObject?> FindAsync(NpgsqlConnection connection, string name, CancellationToken cancellation) =>
        await connection.RowsAsync("SELECT tableoid, oid FROM pg_namespace WHERE nspname = $1", CatalogObject.Read, cancellation, name)
            is [var schema] ? schema : null;

    private async Task<ILookup<bool, CatalogObject>> MembersByIsTableAsync(CatalogObject schema) =>
        (await sessions.Past.RowsAsync(
            Members, row => (Item: CatalogObject.Read(row), Kind: row.GetString(2)), cancellation, (long)schema.Oid))
            .ToLookup(member => member.Kind is "r" or "p", member => member.Item);

    private async Task PlanMissingAsync(RecoveryPlan plan, CatalogObject schema, IRecoveryHost host)
    {
        string? survivor = await schema.DescribeAsync(sessions.Live, cancellation);
        if (survivor is not null && survivor != await schema.DescribeAsync(sessions.Past, cancellation))
        {
            throw HistoryException.WithRemedies($"Schema {report.Source} is now {survivor}; rename it back.");
        }

        var members = await MembersByIsTableAsync(schema);
        List<CatalogObject> dropped = [];
        foreach (var item in members[false])
        {
            if (await item.DescribeAsync(sessions.Live, cancellation) is not null)
            {
                continue;
            }

            dropped.Add(item);
            if (await item.FindByNameAsync(sessions, cancellation) is not null)
            {
                string name = (await item.DescribeAsync(sessions.Past, cancellation))!;
                report.Notes.Add(name.StartsWith("sequence ", StringComparison.Ordinal)
                    ? $"The {name} was created again; it keeps its definition, and is advanced if the earlier one got further."
                    : $"The {name} was created again, and stays as it is.");
            }
        }

        // A typed table (CREATE TABLE … OF) is dropped with its type, even if it is in another schema.
        var taken = (await Dependents.ReadAsync(sessions, dropped, cancellation)).Select(each => each.Item)
            .Where(item => item is { Catalog: CatalogObject.Relations, Column: 0 });
        await AddTablesAsync(plan, members[true].Union(taken));
        await new Cascade(sessions, plan, report, cancellation).AddAsync(dropped, host);
        if (survivor is not null && plan is { Created: [], Replaced: [], Objects.Count: 0 })
        {
            throw new HistoryException($"Schema {report.Source} lacks nothing that it had at that point", "give an earlier point.");
        }
    }

    private async Task AddTablesAsync(RecoveryPlan plan, IEnumerable<CatalogObject> relations)
    {
        List<uint> created = [];
        List<(Relation, Relation)> replaced = [];
        foreach (var item in relations)
        {
            if (await Relation.FindAsync(sessions.Past, item.Oid, cancellation) is not { IsTable: true } source)
            {
                continue;
            }

            switch (await source.SuccessorAsync(sessions.Live, cancellation))
            {
                case null:
                    created.Add(source.Oid);
                    break;
                case var moved when moved.Schema != source.Schema:
                    report.Notes.Add($"Table {source.Display} has been moved to {moved.Display}, which stays as it is.");
                    break;
                case { IsTable: false } other:
                    throw new HistoryException($"The name of table {source.Display} is taken by a {other.Kind}", "rename or drop that.");
                case var present when request.Replace:
                    replaced.Add((source, present));
                    break;
                case var present:
                    throw new HistoryException(
                        $"Table {present.Display} exists",
                        "add --as NAME to recover a copy of the schema, or --replace to replace the rows of its present tables.");
            }
        }

        await plan.CreateAsync(sessions, created, cancellation);
        await plan.ReplaceAsync(sessions, replaced, cancellation);
        foreach (var table in plan.Replaced.FindAll(each => each.Family.Members.Any(table => table is { IsUnlogged: true, Kind: 'r' })))
        {
            if (table.Family.Members.Any(member => member.HasRows))
            {
                throw HistoryException.WithRemedies(
                    $"Table {table.Present.Display} had logged and unlogged parts, and the history has the rows of only the logged ones.");
            }

            plan.Replaced.Remove(table);
            report.Notes.Add($"Table {table.Present.Display} keeps its present rows, because the history has no unlogged rows.");
        }
    }

    private async Task PlanCopyAsync(RecoveryPlan plan, CatalogObject schema, string oldName, string text)
    {
        string name = await ParseAsync(sessions.Live, sessions.FromUser(text), cancellation);
        report.Target = SqlIdentifier.QuoteIfNeeded(name);
        if (name == oldName || await FindAsync(sessions.Live, name, cancellation) is not null)
        {
            throw new HistoryException($"The name {report.Target} is taken by a schema", "give a free one to --as.");
        }

        await CopyRights.CloseSchemaAsync(sessions.Past, schema.Oid, name, report, cancellation);
        if (await FindAsync(sessions.Past, name, cancellation) is not null)
        {
            await sessions.Past.ApplyAsync($"ALTER SCHEMA {SqlText.Name(name)} RENAME TO {Renames.Unused()}", cancellation);
        }

        var sources = await TableCatalog.ReadAsync(sessions.Past, cancellation);
        await sessions.Past.ApplyAsync($"ALTER SCHEMA {SqlText.Name(oldName)} RENAME TO {SqlText.Name(name)}", cancellation);
        await ShareExtensionsAsync(schema);
        var members = await MembersByIsTableAsync(schema);
        foreach (var family in await Family.OutermostAsync(sessions.Past, members[true].Select(table => table.Oid), cancellation))
        {
            // The report names each source table as it was called before the schema was renamed.
            var tables = family.Members.Select(table => table with { Display = sources[table.Oid].Display });
            plan.Created.Add((new Family([.. tables]), name, family.Root.Name));
        }

        var parts = await plan.AllCreated.PartsAsync(sessions.Past, cancellation);
        var others = members[false].Where(item => item.Catalog != CatalogObject.PublishedSchemas).ToHashSet();
        foreach (var each in await Dependents.ReadAsync(sessions, others, cancellation))
        {
            if ((each.Schema == schema.Oid || others.Contains(each.Item)) && !parts.Contains(each.Item.Whole))
            {
                plan.Objects[each.Item] = each;
            }
        }

        if (others.Any(item => item.Catalog == CatalogObject.Functions))
        {
            report.Notes.Add($"A function whose body is a string still uses the names in it, which may mean schema {report.Source}.");
        }
    }

    /// <summary>A database has an extension once, so the copy uses the live one.</summary>
    private async Task ShareExtensionsAsync(CatalogObject schema)
    {
        foreach (var (extension, isRelocatable) in await sessions.Past.RowsAsync(
            "SELECT extname::text, extrelocatable FROM pg_extension WHERE extnamespace = $1::oid",
            row => (row.GetString(0), row.GetBoolean(1)), cancellation, (long)schema.Oid))
        {
            if (await sessions.Live.ScalarAsync<string>(
                "SELECT extnamespace::regnamespace::text FROM pg_extension WHERE extname = $1", cancellation, extension) is not { } home)
            {
                continue;
            }

            if (!isRelocatable)
            {
                throw HistoryException.WithRemedies(
                    $"--as cannot copy schema {report.Source}, because extension {extension} is bound to it.");
            }

            await sessions.Past.ApplyAsync(
                [$"CREATE SCHEMA IF NOT EXISTS {home}", $"ALTER EXTENSION {SqlText.Name(extension)} SET SCHEMA {home}"], cancellation);
        }
    }
}

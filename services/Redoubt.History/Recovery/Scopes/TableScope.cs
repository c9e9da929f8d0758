using Npgsql;
using Redoubt.Control.History;
using Redoubt.History.Rows;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Scopes;

/// <summary>Plans <c>recover table</c>: each named table is created, or the present one gets its rows.</summary>
internal sealed class TableScope(Sessions sessions, HistoryRequest request, RecoveryReport report, CancellationToken cancellation)
{
    /// <summary>FirstNormalObjectId (access/transam.h).</summary>
    private const uint FirstUserOid = 16384;

    public static async Task<bool> HasAsync(NpgsqlConnection past, string table, CancellationToken cancellation)
    {
        var (schema, name) = await Relation.ParseAsync(past, table, cancellation);
        return await past.ScalarAsync<bool>(
            """
            SELECT EXISTS (SELECT FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace
              WHERE relname = $2::name AND $1::name IN ('', nspname) AND relpersistence <> 't' AND nspname <> 'information_schema')
            """,
            cancellation, schema ?? "", name);
    }

    public async Task<RecoveryPlan> PlanAsync(IRecoveryHost host)
    {
        if (request is { As: not null, Recovered.Count: > 1 })
        {
            throw new HistoryException("--as names one copy", "run the command once for each table, or copy their schema.");
        }

        Dictionary<uint, (string Schema, string Name)> created = [];
        List<(Relation, Relation)> replaced = [];
        foreach (string text in request.Recovered)
        {
            var (source, present) = await FindAsync(sessions.FromUser(text));
            report.Source = request.Recovered.Count == 1 ? source.Display : "";
            RefuseUnlogged(await Family.ReadAsync(sessions.Past, source.Oid, cancellation));
            bool replaces = request.Replace && present is { IsTable: true };
            if (replaces)
            {
                replaced.Add((source, present!));
            }
            else
            {
                created[source.Oid] = await NewNameAsync(source, present);
            }

            var survivor = await Relation.FindAsync(sessions.Live, source.Oid, cancellation);
            if (survivor is not null && survivor != present && (present is null || replaces))
            {
                report.Notes.Add($"Table {source.Display} has been renamed to {survivor.Display}, which stays as it is.");
            }
        }

        var plan = new RecoveryPlan { IsCopy = request.As is not null };
        plan.Created.AddRange((await Family.OutermostAsync(sessions.Past, created.Keys, cancellation))
            .Select(family => (family, created[family.Root.Oid].Schema, created[family.Root.Oid].Name)));
        await plan.ReplaceAsync(sessions, replaced, cancellation);
        if (!plan.IsCopy)
        {
            await RequireRowTypesAsync(plan.AllCreated);
        }

        await new Cascade(sessions, plan, report, cancellation).AddAsync([], host);
        return plan;
    }

    private static void RefuseUnlogged(Family family)
    {
        if (family.Members.FirstOrDefault(table => table is { IsUnlogged: true, Kind: 'r' }) is { } unlogged)
        {
            throw new HistoryException(
                $"Table {unlogged.Display} is unlogged, so the history does not have its rows",
                unlogged == family.Root ? "load them again from their source." : "recover each other partition or child by itself.");
        }
    }

    private async Task RequireRowTypesAsync(Family created)
    {
        List<string> needed = [];
        foreach (uint oid in await sessions.Past.OidsAsync(
            $"{ColumnShapes.Within} SELECT oid FROM pg_class WHERE reltype IN (SELECT type FROM within) AND oid <> ALL ($1::oid[])",
            cancellation, created.Oids))
        {
            if (await Relation.FindAsync(sessions.Past, oid, cancellation) is { IsTable: true } table
                && await table.SuccessorAsync(sessions.Live, cancellation) is null)
            {
                needed.Add(table.Display);
            }
        }

        if (needed.Count > 0)
        {
            throw new TablesNeededException($"a column has the row type of {needed[0]}, which has been dropped", needed);
        }
    }

    /// <summary>Finds the table by its past name, or else by its present name, together with the live relation of that name.</summary>
    private async Task<(Relation Source, Relation? Present)> FindAsync(string text)
    {
        var source = await Relation.ResolveAsync(sessions.Past, text, cancellation);
        var present = source is null
            ? await Relation.ResolveAsync(sessions.Live, text, cancellation)
            : await Relation.FindAsync(sessions.Live, source.Schema, source.Name, cancellation);
        source ??= present is null ? null : await Relation.FindAsync(sessions.Past, present.Oid, cancellation);
        return source switch
        {
            null => throw new HistoryException(
                $"Table {text} did not exist in database {SqlText.Name(sessions.PastDatabase.Name)} at that point",
                $"{request.Advice("history")} shows when it was created or dropped."),
            { IsTable: false } => throw HistoryException.WithRemedies(
                $"{source.Display} was {(source.Kind == "index" ? "an" : "a")} {source.Kind}, and only tables can be recovered."),
            { Oid: < FirstUserOid } => throw new HistoryException($"{source.Display} is a system catalog", "name one of your own tables."),
            _ => (source, present),
        };
    }

    private async Task<(string Schema, string Name)> NewNameAsync(Relation source, Relation? present)
    {
        if (request.As is null && present is { IsTable: true })
        {
            throw new HistoryException(
                $"Table {present.Display} exists", "add --as NAME to recover a copy beside it, or --replace to replace its rows.");
        }

        var (schema, name) = request.As is null
            ? (source.Schema, source.Name) : await Relation.ParseAsync(sessions.Live, sessions.FromUser(request.As), cancellation);
        schema ??= source.Schema;
        if (await sessions.Live.ScalarAsync<bool>("SELECT $1::name::text <> $1", cancellation, name))
        {
            throw new HistoryException(
                $"The name {SqlText.Name(name)} is longer than PostgreSQL's 63 bytes", "give a shorter one to --as.");
        }

        if (schema != source.Schema && !await sessions.Live.ScalarAsync<bool>(
            "SELECT EXISTS (SELECT FROM pg_namespace WHERE nspname = $1 AND NOT starts_with(nspname, 'pg_'))", cancellation, schema))
        {
            throw new HistoryException($"There is no schema {SqlText.Name(schema)} for tables", "create it, or give another one to --as.");
        }

        if (await NewNames.HolderAsync(sessions, schema, name, cancellation) is { } holder)
        {
            throw new HistoryException($"The name is taken by {holder}", "give a free one with --as NAME.");
        }

        return (schema, name);
    }
}

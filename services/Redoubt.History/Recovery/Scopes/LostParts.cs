using Redoubt.History.Rows;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Scopes;

/// <summary>
/// Finds the indexes, constraints, policies and other parts that present relations have lost. <c>recover schema</c> recreates them.
/// <c>recover table</c> keeps the present definition, and only reports them.
/// </summary>
internal sealed class LostParts(Sessions sessions, RecoveryPlan plan, RecoveryReport report, CancellationToken cancellation)
{
    private const string OfSchema = "SELECT oid FROM pg_class WHERE relnamespace = $1::oid AND relkind IN ('r', 'p', 'v', 'm', 'f')";

    private const string Security = """
        SELECT verb || ' ROW LEVEL SECURITY'
        FROM pg_class, LATERAL (VALUES ('ENABLE', true), ('FORCE', relforcerowsecurity)) v (verb, is_on)
        WHERE oid = $1::oid AND relrowsecurity AND is_on
        """;

    private const string Policies = "SELECT tableoid, oid FROM pg_policy WHERE polrelid = $1::oid";

    private const string Restricts = """
        SELECT EXISTS (SELECT FROM pg_policy p JOIN pg_class c ON c.oid = polrelid
          WHERE (p.tableoid, p.oid) = ($1::oid, $2::oid) AND relrowsecurity AND NOT polpermissive)
        """;

    /// <summary>The tables that hold values of the composite type $2 at any depth; null if it is no composite type.</summary>
    private const string Holders = """
        WITH RECURSIVE users (class, id) AS (
          SELECT $1::oid, $2::oid UNION
          SELECT next.* FROM users, LATERAL (
            SELECT 'pg_type'::regclass::oid, reltype FROM pg_class WHERE (tableoid, oid) = (class, id)
            UNION ALL SELECT classid, objid FROM pg_depend WHERE (refclassid, refobjid) = (class, id) AND class = 'pg_type'::regclass) next)
        SELECT array_to_string(ARRAY(
          SELECT oid::regclass::text FROM users JOIN pg_class c ON (c.tableoid, oid) = (class, id) AND relkind = 'r' ORDER BY 1), ', ')
        FROM pg_class WHERE oid = $2::oid AND relkind = 'c'
        """;

    /// <summary>Call it once the plan has what was dropped with its tables and columns, and before the past state is changed.</summary>
    public async Task AddAsync()
    {
        await ExplainAttributesAsync();
        await RefuseOpenedAncestorsAsync();
        var relations = await PresentAsync();
        var parts = (await sessions.Past.RowsAsync(Family.Parts, CatalogObject.Read, cancellation, TableCatalog.Oids(relations)))
            .Except(relations.Select(oid => new CatalogObject(CatalogObject.Relations, oid))).Except(plan.Objects.Keys).ToHashSet();
        var lost = await MissingAsync(parts);
        if (plan.Schema is not null)
        {
            lost.ForEach(each => plan.Objects[each.Item] = each);
            return;
        }

        await RefuseLostRestrictionAsync(lost);
        report.LeftOut.AddRange((await Dependents.ScriptAsync(sessions, plan.AllReplaced, lost, cancellation))
            .Select(part => part with { Reason = "the present table lacks it, and keeps its definition" }));
    }

    private async Task<List<Dependent>> MissingAsync(HashSet<CatalogObject> parts) => await Dependents.MissingAsync(
        sessions, (await Dependents.ReadAsync(sessions, parts, cancellation)).Where(each => parts.Contains(each.Item)), cancellation);

    /// <summary>The past relations that exist, or were created again.</summary>
    private async Task<List<uint>> PresentAsync()
    {
        var inSchema = await sessions.Past.OidsAsync(OfSchema, cancellation, (long)(plan.Schema?.Oid ?? 0));
        List<uint> present = [];
        foreach (uint oid in plan.AllReplaced.Members.Select(table => table.Oid).Union(inSchema)
            .Except(plan.AllCreated.Members.Select(table => table.Oid)))
        {
            var then = (await Relation.FindAsync(sessions.Past, oid, cancellation))!;
            if (await then.SuccessorAsync(sessions.Live, cancellation) is not { } now
                || (plan.Schema is not null && now.Schema != then.Schema))
            {
                continue;
            }

            present.Add(oid);
            await RefuseLostSecurityAsync(oid, now);
        }

        return present;
    }

    /// <summary>A query of a parent shows its children's rows under the parent's own row security.</summary>
    private async Task RefuseOpenedAncestorsAsync()
    {
        foreach (uint oid in await Inheritance.AncestorsAsync(sessions.Past, plan.AllTables.Members.Select(t => t.Oid), cancellation))
        {
            var then = (await Relation.FindAsync(sessions.Past, oid, cancellation))!;
            if (await then.SuccessorAsync(sessions.Live, cancellation) is not { } now)
            {
                continue;
            }

            await RefuseLostSecurityAsync(oid, now);
            var policies = await sessions.Past.RowsAsync(Policies, CatalogObject.Read, cancellation, (long)oid);
            await RefuseLostRestrictionAsync(await MissingAsync([.. policies]));
        }
    }

    private async Task RefuseLostSecurityAsync(uint then, Relation now)
    {
        if ((await sessions.Past.TextsAsync(Security, cancellation, (long)then))
            .Except(await sessions.Live.TextsAsync(Security, cancellation, (long)now.Oid)).ToList() is [_, ..] lacking)
        {
            throw HistoryException.WithRemedies(
                $"Nothing was recovered, because row security no longer protects {now.Display} as it did then",
                $"first run ALTER TABLE {now.Display} {string.Join(", ", lacking)};");
        }
    }

    /// <summary>Without a restrictive policy, the others show more of the old rows than they did.</summary>
    private async Task RefuseLostRestrictionAsync(List<Dependent> lost)
    {
        foreach (var each in lost)
        {
            if (await sessions.Past.ScalarAsync<bool>(Restricts, cancellation, each.Item.Arguments))
            {
                throw HistoryException.WithRemedies(
                    $"Nothing was recovered, because the restrictive {each.Name} has been dropped, and would no longer protect the rows",
                    "create it again first.");
            }
        }
    }

    private async Task ExplainAttributesAsync()
    {
        foreach (var item in plan.Objects.Keys.Where(item => item.Column != 0))
        {
            if (await sessions.Past.ScalarAsync<string>(Holders, cancellation, item.Arguments) is { } tables)
            {
                plan.Blocked[item] = "a type that exists is not changed; run ALTER TYPE ... ADD ATTRIBUTE"
                    + (tables.Length == 0 ? "" : $", and copy its lost values in {tables} from a branch at that point");
            }
        }
    }
}

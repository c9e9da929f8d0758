using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>Creates missing schemas with their owners, privileges and comments. An empty schema of the same name gets those too.</summary>
internal static class SchemaCreation
{
    private const string IsEmpty = """
        SELECT NOT EXISTS (SELECT FROM pg_depend
          WHERE refclassid = 'pg_namespace'::regclass AND refobjid = $1::oid AND classid <> 'pg_default_acl'::regclass)
        """;

    private const string Homes = "SELECT DISTINCT 'pg_namespace'::regclass::oid, relnamespace FROM pg_class WHERE oid = ANY ($1::oid[])";

    public static async Task RunAsync(
        Sessions sessions, RecoveryPlan plan, Definition definition, RecoveryReport report, CancellationToken cancellation)
    {
        foreach (var schema in definition.Schemas)
        {
            await DefineAsync(sessions, schema, "CREATE SCHEMA %I AUTHORIZATION %s", cancellation);
            if (schema != plan.Schema)
            {
                report.Recreated.Add((await schema.DescribeAsync(sessions.Past, cancellation))!);
            }
        }

        foreach (var home in await sessions.Past.RowsAsync(
            Homes, CatalogObject.Read, cancellation, plan.IsCopy || plan.IsDatabase ? "{}" : plan.AllCreated.Oids))
        {
            if (home != plan.Schema && !definition.Schemas.Contains(home)
                && await home.FindByNameAsync(sessions, cancellation) is { } successor && successor != home.Oid)
            {
                await RefuseWiderAccessAsync(sessions, home, successor, cancellation);
            }
        }

        if (plan.Schema is not { } recovered || definition.Schemas.Contains(recovered)
            || await recovered.FindByNameAsync(sessions, cancellation) is not { } present || present == recovered.Oid)
        {
            return;
        }

        if (await sessions.Live.ScalarAsync<bool>(IsEmpty, cancellation, (long)present))
        {
            await DefineAsync(sessions, recovered, "ALTER SCHEMA %I OWNER TO %s", cancellation);
        }
        else
        {
            await RefuseWiderAccessAsync(sessions, recovered, present, cancellation);
            report.Notes.Add($"Schema {report.Target} was created again and is in use, so it keeps its present owner and privileges.");
        }
    }

    private static async Task RefuseWiderAccessAsync(Sessions sessions, CatalogObject past, uint present, CancellationToken cancellation)
    {
        if (await new SchemaAccess(sessions.Live, present).BeyondAsync(new(sessions.Past, past.Oid), cancellation) is [_, ..] roles)
        {
            string? name = await sessions.Live.ScalarAsync<string>("SELECT $1::oid::regnamespace::text", cancellation, (long)present);
            throw HistoryException.WithRemedies(
                $"Nothing was recovered, because schema {name} was created again, and admits roles that it did not admit then",
                $"first run REVOKE USAGE ON SCHEMA {name} FROM {string.Join(", ", roles)};");
        }
    }

    private static async Task DefineAsync(Sessions sessions, CatalogObject schema, string format, CancellationToken cancellation)
    {
        await sessions.Live.ApplyAsync(
            await sessions.Past.TextsAsync(
                "SELECT format($2, nspname, nspowner::regrole) FROM pg_namespace WHERE oid = $1::oid",
                cancellation, (long)schema.Oid, format),
            cancellation);
        await Privileges.CopyAsync(sessions, schema, (await schema.FindByNameAsync(sessions, cancellation))!.Value, cancellation);
    }
}

using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>Creates missing schemas with their owners, privileges and comments. An empty successor gets them too.</summary>
internal static class SchemaCreation
{
    private const string IsEmpty = """
        SELECT NOT EXISTS (SELECT FROM pg_depend
          WHERE refclassid = 'pg_namespace'::regclass AND refobjid = $1::oid AND classid <> 'pg_default_acl'::regclass)
        """;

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
            report.Notes.Add($"Schema {report.Target} was created again and is in use, so it keeps its present owner and privileges.");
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

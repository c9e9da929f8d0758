using System.Globalization;
using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Checks;

/// <summary>A server's parameters, and the rights of the user who logs in there.</summary>
internal sealed class ServerFacts(string role, bool isRedoubt, Dictionary<string, string> values)
{
    /// <summary>The hosting services' administrator roles may create extensions and subscriptions, and end other users' sessions.</summary>
    private const string Query = $"""
        WITH mine (name) AS (SELECT rolname FROM pg_roles WHERE pg_has_role(oid, 'USAGE')),
        admin (yes) AS (SELECT EXISTS (
          SELECT FROM mine WHERE name IN ('rds_superuser', 'cloudsqlsuperuser', 'alloydbsuperuser', 'azure_pg_admin', 'neon_superuser')))
        SELECT name, setting FROM pg_settings
        UNION ALL SELECT v.* FROM pg_roles r, admin, LATERAL (VALUES
          ('user', quote_ident(rolname)), ('superuser', rolsuper::text), ('administrator', (rolsuper OR yes)::text),
          ('replicates', (rolsuper OR rolreplication OR 'rds_replication' IN (TABLE mine))::text),
          ('subscribes', (rolsuper OR yes OR 'pg_create_subscription' IN (TABLE mine))::text),
          ('signals', (rolsuper OR yes OR 'pg_signal_backend' IN (TABLE mine))::text),
          ('creates', (rolsuper OR rolcreatedb AND rolcreaterole)::text),
          ('passwords', has_table_privilege('pg_authid', 'SELECT')::text), ('standby', pg_is_in_recovery()::text),
          ('slots', (SELECT count(*) FROM pg_replication_slots)::text), ('senders', (SELECT count(*) FROM pg_stat_replication)::text),
          ('standbys', (SELECT count(*) FROM pg_replication_slots WHERE slot_type = 'physical')::text),
          ('workers', (SELECT count(*) FROM pg_subscription WHERE subenabled)::text),
          ('subscriptions', (SELECT count(*) FROM pg_subscription)::text),
          ('lz4', (SELECT 'lz4' = ANY (enumvals) FROM pg_settings WHERE name = 'default_toast_compression')::text),
          ('version c', ({CollationVersion} collprovider = 'c' AND collcollate ~ '^[a-z]+_' LIMIT 1)),
          ('version i', ({CollationVersion} collname = 'und-x-icu' LIMIT 1))
          ) v WHERE rolname = current_user
        """;

    private const string CollationVersion = "SELECT pg_collation_actual_version(oid) FROM pg_collation WHERE oid < 16384 AND";

    private readonly Dictionary<string, string> _values = values;

    /// <summary><c>source</c> or <c>target</c>.</summary>
    public string Role => role;

    public bool IsRedoubt => isRedoubt;

    public int Major => Number("server_version_num") / 10000;

    /// <summary>The user's name, quoted where needed.</summary>
    public string User => this["user"];

    /// <summary>A parameter or a fact of the query above; empty when the server lacks it or hides it from the user.</summary>
    public string this[string name] => _values.GetValueOrDefault(name, "");

    public static async Task<ServerFacts> ReadAsync(
        NpgsqlConnection connection, string role, bool isRedoubt, bool raisesLimits, CancellationToken cancellation)
    {
        var rows = await connection.RowsAsync(Query, row => (row.GetString(0), row.IsDBNull(1) ? "" : row.GetString(1)), cancellation);
        var facts = new ServerFacts(role, isRedoubt, rows.ToDictionary());
        const string Silence = "SELECT set_config('session_replication_role', 'replica', true)";
        facts._values["silences triggers"] = await connection.TryAsync(Silence, cancellation) is null ? "true" : "false";
        if (isRedoubt && raisesLimits)
        {
            ImportParameters.Raise(facts._values, facts.Major);
        }

        return facts;
    }

    public bool Is(string fact) => this[fact] == "true";

    public int Number(string name) => int.Parse(this[name], CultureInfo.InvariantCulture);

    /// <summary>The fix that changes a parameter which needs a restart.</summary>
    public string Set(string parameter, object value) => string.Create(
        CultureInfo.InvariantCulture,
        $"Set {parameter} = {value} {(IsRedoubt ? "in the cluster's spec.postgres.parameters" : $"on the {Role}")}, and restart it.");
}

using Npgsql;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Fencing;

/// <summary>
/// Blocks writes on an old server with a trigger on each table, for sessions that pass its <see cref="LoginFence"/> (docs/decisions/0247).
/// The trigger does nothing once the read-only default is reset, nor for a replication worker. Each method takes a session in the fenced
/// database.
/// </summary>
internal static class Fence
{
    /// <summary>The statement that removes the fence by hand.</summary>
    public const string Drop = $"DROP SCHEMA IF EXISTS {Scope.OwnSchema} CASCADE";

    /// <summary>Whether new sessions are read-only by the database's own setting.</summary>
    public const string IsReadOnly = """
        EXISTS (SELECT FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase
          WHERE datname = current_database() AND setrole = 0 AND 'default_transaction_read_only=on' = ANY (setconfig))
        """;

    private const string Writes = $"{Scope.OwnSchema}.writes", Exists = $"SELECT to_regclass('{Writes}') IS NOT NULL";
    private const int TablesPerCommit = 200;

    private const string Function = $"""
        CREATE OR REPLACE FUNCTION {Scope.OwnSchema}.fence() RETURNS trigger
        LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
        BEGIN
          IF NOT {IsReadOnly} OR pg_backend_pid() IN (SELECT pid FROM pg_stat_subscription)
            OR session_user = current_user AND starts_with(current_setting('application_name'), '{Endpoint.ApplicationName}') THEN
            RETURN NULL;
          ELSIF tg_nargs = 0 OR session_user <> current_user AND NOT (SELECT rolsuper FROM pg_roles WHERE rolname = session_user) THEN
            RAISE read_only_sql_transaction USING HINT = 'Connect to the new server.',
              MESSAGE = format('cannot execute %s in database "%s", which has moved', tg_op, current_database());
          END IF;
          INSERT INTO {Writes} SELECT tg_relid::regclass::text EXCEPT TABLE {Writes};
          RETURN NULL;
        END $$
        """;

    /// <summary>Undoes default privileges, which would let a role clear the record, and keep it from being dropped.</summary>
    private const string Private = $"""
        DO $$ DECLARE who text; BEGIN
          FOR who IN SELECT 'PUBLIC' UNION SELECT grantee::regrole::text FROM pg_default_acl, aclexplode(defaclacl)
            WHERE cardinality(defaclacl) > 0 AND grantee <> 0 AND pg_get_userbyid(grantee) <> current_user LOOP
            EXECUTE format('REVOKE ALL ON SCHEMA {Scope.OwnSchema} FROM %s; REVOKE ALL ON {Writes} FROM %1$s; '
              'REVOKE ALL ON FUNCTION {Scope.OwnSchema}.fence FROM %1$s', who);
          END LOOP;
        END $$
        """;

    private const string Unfenced = $"""
        FROM {Scope.Relations} WHERE relkind IN ('r', 'p') AND {Scope.UserRelation}
          AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND tgname = '{Scope.OwnSchema}')
        """;

    /// <summary>Creates the missing parts of the fence. The session must not be in a transaction.</summary>
    /// <param name="admitsAdministrators">The writes of superusers and of this user succeed, and are recorded.</param>
    public static async Task RaiseAsync(NpgsqlConnection old, bool admitsAdministrators, CancellationToken cancellation)
    {
        if (!await old.ScalarAsync<bool>(Exists, cancellation))
        {
            // Unlogged, because a publication of all tables would send it to subscribers that lack it.
            await old.CommitAsync(
                [$"CREATE SCHEMA IF NOT EXISTS {Scope.OwnSchema}", $"CREATE UNLOGGED TABLE {Writes} (name text)", Function, Private],
                cancellation);
        }

        await ForTablesAsync(old, $"SELECT {Trigger(admitsAdministrators)} {Unfenced}", cancellation);
    }

    /// <summary>Fences the tables that were created after the fence was raised. One that already has rows counts as written to.</summary>
    public static Task ExtendAsync(NpgsqlConnection old, CancellationToken cancellation) => ForTablesAsync(
        old,
        $"""
        SELECT {Trigger(admitsAdministrators: true)} || format('; INSERT INTO {Writes} SELECT %L FROM ONLY %1$s LIMIT 1', c.oid::regclass)
        {Unfenced} AND pg_has_role(relowner, 'USAGE') AND ({Exists})
        """,
        cancellation);

    public static async Task RemoveAsync(NpgsqlConnection old, CancellationToken cancellation)
    {
        if (await old.ScalarAsync<bool>(Exists, cancellation))
        {
            await ForTablesAsync(
                old,
                $"SELECT format('DROP TRIGGER %I ON %s', tgname, tgrelid::regclass) FROM pg_trigger WHERE tgname = '{Scope.OwnSchema}'",
                cancellation);
            await old.RunAsync(Drop, cancellation);
        }
    }

    /// <summary>The tables that administrators have written to; null without a fence.</summary>
    public static async Task<List<string>?> WrittenAsync(NpgsqlConnection old, CancellationToken cancellation) =>
        await old.ScalarAsync<bool>(Exists, cancellation) ? await old.TextsAsync($"SELECT DISTINCT * FROM {Writes}", cancellation) : null;

    /// <summary>Removes tables from the list of <see cref="WrittenAsync"/>.</summary>
    public static Task ForgetAsync(NpgsqlConnection old, List<string> tables, CancellationToken cancellation) => tables.Count == 0
        ? Task.CompletedTask : old.ExecuteAsync($"DELETE FROM {Writes} WHERE name = ANY ($1)", cancellation, [tables.ToArray()]);

    /// <summary>An expression for the statements that fence the relation <c>c</c>, also against session_replication_role.</summary>
    private static string Trigger(bool admitsAdministrators) => $"""
        format('CREATE TRIGGER {Scope.OwnSchema} BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON %s '
          'EXECUTE FUNCTION {Scope.OwnSchema}.fence({(admitsAdministrators ? "admit" : "")}); '
          'ALTER TABLE ONLY %1$s ENABLE ALWAYS TRIGGER {Scope.OwnSchema}', c.oid::regclass)
        """;

    private static async Task ForTablesAsync(NpgsqlConnection old, string statements, CancellationToken cancellation)
    {
        foreach (string[] some in (await old.TextsAsync(statements, cancellation)).Chunk(TablesPerCommit))
        {
            await old.ExecuteAsync($"SELECT set_config('lock_timeout', '5s', true); {string.Join("; ", some)}", cancellation);
        }
    }
}

using Npgsql;
using Redoubt.Migration.Servers;

namespace Redoubt.Migration.Fencing;

/// <summary>
/// A trigger on each table of an old server, which stops the clients that override its read-only default (docs/decisions/0247). It does
/// nothing once that default is reset, and never fires for a replication worker. The sessions are in that database.
/// </summary>
internal static class Fence
{
    /// <summary>Removes it by hand.</summary>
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
          IF NOT {IsReadOnly}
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

    /// <summary>Whether anybody but an administrator can log in.</summary>
    public static Task<bool> HasClientsAsync(NpgsqlConnection old, CancellationToken cancellation) => old.ScalarAsync<bool>(
        $"SELECT true FROM pg_roles WHERE rolcanlogin AND NOT rolsuper AND rolname <> current_user AND rolname !~ '^{Scope.OwnSchema}_'",
        cancellation);

    /// <summary>Adds what is missing of it.</summary>
    /// <param name="old">In no transaction.</param>
    /// <param name="admitsAdministrators">The writes of superusers and of this user succeed, and are recorded.</param>
    /// <param name="cancellation">Ends it.</param>
    public static async Task RaiseAsync(NpgsqlConnection old, bool admitsAdministrators, CancellationToken cancellation)
    {
        if (!await old.ScalarAsync<bool>(Exists, cancellation))
        {
            // Unlogged, because a publication of all tables would send it to subscribers that lack it.
            await old.CommitAsync(
                [$"CREATE SCHEMA IF NOT EXISTS {Scope.OwnSchema}", $"CREATE UNLOGGED TABLE {Writes} (name text)", Function], cancellation);
        }

        await ForTablesAsync(
            old,
            $"""
            SELECT format('CREATE TRIGGER {Scope.OwnSchema} BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON %s '
              'EXECUTE FUNCTION {Scope.OwnSchema}.fence({(admitsAdministrators ? "admit" : "")})', c.oid::regclass)
            FROM {Scope.Relations} WHERE relkind IN ('r', 'p') AND {Scope.UserRelation}
              AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND tgname = '{Scope.OwnSchema}')
            """,
            cancellation);
    }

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

    /// <summary>Takes tables off that list.</summary>
    public static Task ForgetAsync(NpgsqlConnection old, List<string> tables, CancellationToken cancellation) => tables.Count == 0
        ? Task.CompletedTask : old.ExecuteAsync($"DELETE FROM {Writes} WHERE name = ANY ($1)", cancellation, [tables.ToArray()]);

    private static async Task ForTablesAsync(NpgsqlConnection old, string statements, CancellationToken cancellation)
    {
        foreach (string[] some in (await old.TextsAsync(statements, cancellation)).Chunk(TablesPerCommit))
        {
            await old.ExecuteAsync($"SELECT set_config('lock_timeout', '5s', true); {string.Join("; ", some)}", cancellation);
        }
    }
}

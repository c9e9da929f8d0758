using Npgsql;
using Redoubt.Migration.Fencing;
using Redoubt.Migration.Servers;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Logical;

/// <summary>Finds the temporary changes that a database needs as a target or a locked source. Sessions must be in that database.</summary>
internal static class Holds
{
    /// <summary>
    /// Triggers that fire for replicated rows have already fired on the source. A value that is older than a domain's NOT VALID constraint
    /// is checked again whenever its row is replicated.
    /// </summary>
    private const string OfSchema = $"""
        SELECT format('ALTER TABLE ONLY %s ENABLE TRIGGER %I', tgrelid::regclass, tgname),
          format('ALTER TABLE ONLY %s ENABLE %s TRIGGER %I',
            tgrelid::regclass, CASE tgenabled WHEN 'A' THEN 'ALWAYS' ELSE 'REPLICA' END, tgname)
        FROM pg_trigger JOIN ({Scope.Relations}) ON c.oid = tgrelid WHERE tgenabled IN ('A', 'R') AND relkind = 'r' AND {Scope.UserRelation}
          AND tgname <> '{Scope.OwnSchema}'
        UNION ALL SELECT format('ALTER TABLE ONLY %s NO FORCE ROW LEVEL SECURITY', c.oid::regclass),
          format('ALTER TABLE ONLY %s FORCE ROW LEVEL SECURITY', c.oid::regclass)
        FROM {Scope.Relations} WHERE relforcerowsecurity AND {Scope.UserRelation} AND NOT {Subscriber.BypassesPolicies}
        UNION ALL SELECT d.drop, format('DO %L', format('BEGIN %s; ALTER DOMAIN %s ADD CONSTRAINT %I %s; '
            'COMMENT ON CONSTRAINT %3$I ON DOMAIN %2$s IS %5$L; END',
            d.drop, contypid::regtype, conname, pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint')))
        FROM pg_constraint, format('ALTER DOMAIN %s DROP CONSTRAINT IF EXISTS %I', contypid::regtype, conname) d (drop)
        WHERE contypid <> 0 AND NOT convalidated
        """;

    /// <summary>Ends a path that the import has set. No schema can have this name. A path that a migration sets must stay.</summary>
    private const string PinMark = $"pg_{Scope.OwnSchema}";

    private const string Functions = $"""
        SELECT p.oid::regprocedure::text, concat_ws(', ', coalesce((
            SELECT substr(setting, 13) FROM pg_db_role_setting, unnest(setconfig) setting
            WHERE setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())) AND setrole IN (0, p.proowner)
              AND starts_with(setting, 'search_path=') ORDER BY setrole DESC, setdatabase DESC LIMIT 1),
          replace($1, '"$user"', quote_ident(pg_get_userbyid(p.proowner)))), quote_ident(n.nspname)), p.oid
        FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace JOIN pg_language l ON l.oid = prolang
        WHERE {Scope.UserSchema} AND prokind = 'f' AND lanname NOT IN ('c', 'internal') AND prosqlbody IS NULL
          AND pg_has_role(proowner, 'USAGE') AND NOT EXISTS (SELECT FROM unnest(proconfig) s WHERE starts_with(s, 'search_path='))
          AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = p.tableoid AND objid = p.oid AND deptype = 'e')
          AND EXISTS (SELECT FROM pg_depend WHERE refclassid = p.tableoid AND refobjid = p.oid AND classid IN (
            'pg_constraint'::regclass, 'pg_class'::regclass, 'pg_attrdef'::regclass, 'pg_rewrite'::regclass, 'pg_statistic_ext'::regclass))
        """;

    private const string Settings = """
        SELECT setting FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) setting
        WHERE datname = current_database() AND starts_with(setting, $1 || '=')
          AND setrole = CASE WHEN $2 THEN (SELECT oid FROM pg_roles WHERE rolname = session_user) ELSE 0 END
        """;

    /// <summary>
    /// Selects the holds that revoke CONNECT from everybody but this user and the import's replication roles, even from the owner. The
    /// releases run in the order of the access control list, so that a grantor has the grant option back before granting again.
    /// </summary>
    private const string Connect = $"""
        WITH acl AS (SELECT datname, datdba, a.* FROM pg_database, aclexplode(coalesce(datacl, acldefault('d', datdba))) WITH ORDINALITY a
                     WHERE datname = current_database() AND privilege_type = 'CONNECT'),
        me AS (SELECT oid, rolsuper FROM pg_roles WHERE rolname = current_user)
        SELECT format('GRANT CONNECT ON DATABASE %I TO %I', current_database(), current_user),
          format('REVOKE CONNECT ON DATABASE %I FROM %I', current_database(), current_user), NULL::int8 AS place
        FROM me WHERE NOT rolsuper AND oid NOT IN (SELECT grantee FROM acl WHERE grantor = datdba)
        UNION ALL SELECT format('REVOKE CONNECT ON DATABASE %I FROM %s CASCADE', datname, who),
          CASE WHEN grantor <> datdba
            AND pg_has_role(grantor, CASE WHEN current_setting('server_version_num')::int < 160000 THEN 'MEMBER' ELSE 'SET' END)
          THEN format('DO %L', format('BEGIN SET LOCAL ROLE %s; %s; RESET ROLE; END', grantor::regrole, again)) ELSE again END, ordinality
        FROM acl, me, LATERAL (SELECT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END) w (who),
          format('GRANT CONNECT ON DATABASE %I TO %s%s', datname, who, CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END) again
        WHERE grantee <> me.oid AND who NOT LIKE {Scope.OwnNames}
        ORDER BY place DESC
        """;

    /// <summary>The settings that a replication worker needs. The last one exists only from PostgreSQL 17 on.</summary>
    private static readonly string[] WorkerSettings = ["lock_timeout=0", "lc_monetary=C", "xmloption=content", "transaction_timeout=0"];

    /// <summary>
    /// Gives a <c>search_path</c> to the functions that constraints, indexes, generated columns and views call. A restore and a replication
    /// worker run without one, and such a function then fails for every row.
    /// </summary>
    /// <returns>By the function's OID.</returns>
    public static async Task<Dictionary<uint, Hold>> PinsAsync(
        NpgsqlConnection connection, string? serversPath, CancellationToken cancellation) => (await connection.RowsAsync(
        Functions,
        row => (row.GetFieldValue<uint>(2), new Hold(
            $"ALTER FUNCTION {row.GetString(0)} {SetClause.For($"search_path={row.GetString(1)}, {PinMark}")}",
            "DO " + Quote.Literal(
                $"BEGIN IF (SELECT proconfig::text ~ '{PinMark}' FROM pg_proc WHERE oid = {Quote.Literal(row.GetString(0))}::regprocedure) "
                + $"THEN ALTER FUNCTION {row.GetString(0)} RESET search_path; END IF; END"))),
        cancellation, serversPath ?? "\"$user\", public")).ToDictionary();

    /// <summary>The holds on the schema that the worker of this user's subscription still needs.</summary>
    public static async Task<List<Hold>> OfSchemaAsync(NpgsqlConnection target, CancellationToken cancellation) =>
        [.. await ReadAsync(target, OfSchema, cancellation), .. (await PinsAsync(target, null, cancellation)).Values];

    /// <summary>The settings that the worker needs.</summary>
    public static async Task<List<Hold>> OfWorkerAsync(NpgsqlConnection target, CancellationToken cancellation)
    {
        List<Hold> holds = [];
        foreach (string setting in WorkerSettings.SkipLast(target.PostgreSqlVersion.Major >= 17 ? 0 : 1))
        {
            holds.Add(await SettingAsync(target, setting, ofUser: true, cancellation));
        }

        return holds;
    }

    public static bool IsOfWorker(string parameter) => Array.Exists(WorkerSettings, setting => setting.Split('=')[0] == parameter);

    public static bool IsOfSchema(Hold hold) => !hold.Apply.StartsWith("ALTER ROLE ", StringComparison.Ordinal);

    public static bool IsOfConnect(Hold hold) => hold.Apply.Split(' ') is [_, "CONNECT", ..];

    /// <summary>The releases that would fail, because a migration has dropped or renamed their object. It changes nothing.</summary>
    public static async Task<HashSet<string>> VoidAsync(NpgsqlConnection target, List<string> releases, CancellationToken cancellation)
    {
        HashSet<string> failing = [];
        foreach (string release in releases)
        {
            await target.ExecuteAsync("BEGIN; SET LOCAL lock_timeout = '5s'", cancellation);
            failing.UnionWith(await target.AttemptAsync([release], cancellation) is null ? [] : [release]);
            await target.ExecuteAsync("ROLLBACK", cancellation);
        }

        return failing;
    }

    /// <summary>Makes new sessions read-only. A replication worker writes all the same.</summary>
    public static Task<Hold> ReadOnlyAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        SettingAsync(connection, "default_transaction_read_only=on", ofUser: false, cancellation);

    public static Task<bool> IsReadOnlyAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        connection.ScalarAsync<bool>($"SELECT {Fence.IsReadOnly}", cancellation);

    /// <summary>The holds that revoke CONNECT. With them, only administrators can choose to pass the <see cref="LoginFence"/>.</summary>
    public static Task<List<Hold>> OfConnectAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        ReadAsync(connection, Connect, cancellation);

    /// <summary>What keeps a source's writers out once their sessions have ended.</summary>
    public static async Task<List<Hold>> OfSourceAsync(NpgsqlConnection source, CancellationToken cancellation)
    {
        List<Hold> holds =
        [
            await ReadOnlyAsync(source, cancellation), await SettingAsync(source, LoginFence.Setting, ofUser: false, cancellation),
            .. await OfConnectAsync(source, cancellation),
        ];
        if (await source.ScalarAsync<bool>(
            "SELECT to_regclass('cron.job') IS NOT NULL AND to_regproc('cron.alter_job') IS NOT NULL", cancellation))
        {
            const string Call = "SELECT cron.alter_job(%s, active := %s)";
            holds.AddRange(await ReadAsync(
                source, $"SELECT format('{Call}', jobid, 'false'), format('{Call}', jobid, 'true') FROM cron.job WHERE active",
                cancellation));
        }

        return holds;
    }

    /// <summary>Whether it stops a job of pg_cron. The target gets the stopped job, and starts it with the same statement.</summary>
    public static bool IsOfJob(Hold hold) => hold.Apply.StartsWith("SELECT cron.", StringComparison.Ordinal);

    /// <summary>The statements that undo holds, the last one first.</summary>
    public static IEnumerable<string> Release(IEnumerable<Hold>? holds) => (holds ?? []).Reverse().Select(hold => hold.Release);

    private static Task<List<Hold>> ReadAsync(NpgsqlConnection connection, string sql, CancellationToken cancellation) =>
        connection.RowsAsync(sql, row => new Hold(row.GetString(0), row.GetString(1)), cancellation);

    private static async Task<Hold> SettingAsync(NpgsqlConnection connection, string setting, bool ofUser, CancellationToken cancellation)
    {
        string name = setting.Split('=')[0];
        string alter = $"ALTER {(ofUser ? "ROLE SESSION_USER IN " : "")}DATABASE {Quote.Name(connection.Database)}";
        string? before = await connection.ScalarAsync<string>(Settings, cancellation, name, ofUser);
        return new Hold($"{alter} {SetClause.For(setting)}", $"{alter} {(before is null ? $"RESET {name}" : SetClause.For(before))}");
    }
}

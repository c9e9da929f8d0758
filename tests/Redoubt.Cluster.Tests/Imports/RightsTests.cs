using Redoubt.Control.Imports;
using static Redoubt.Cluster.Tests.Imports.SourceServer;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>Nobody gains a right by a move or a way back. PostgreSQL's own functions say who may do what.</summary>
public sealed class RightsTests
{
    private const string Schema = """
        CREATE ROLE r_owner; CREATE ROLE r_group; CREATE ROLE r_gone LOGIN; CREATE ROLE r_old LOGIN;
        CREATE ROLE r_a LOGIN CREATEDB PASSWORD 'one' IN ROLE r_group; CREATE ROLE r_b LOGIN BYPASSRLS; ALTER ROLE r_a SET work_mem = '5MB';
        REVOKE CONNECT ON DATABASE postgres FROM PUBLIC; GRANT CONNECT ON DATABASE postgres TO r_a, r_b;
        CREATE TABLE t (id serial PRIMARY KEY, secret text); CREATE FUNCTION f() RETURNS int RETURN 1; CREATE TYPE e AS ENUM ();
        ALTER TABLE t OWNER TO r_gone; CREATE POLICY p ON t AS RESTRICTIVE TO r_old USING (false);
        GRANT ALL ON t TO r_a WITH GRANT OPTION; GRANT UPDATE (secret) ON t TO r_group; GRANT EXECUTE ON FUNCTION pg_reload_conf TO r_b;
        ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO r_b; GRANT SET ON PARAMETER log_statement TO r_b;
        SET ROLE r_a; GRANT SELECT, DELETE ON t TO r_b
        """;

    private const string Rights = """
        SELECT string_agg(concat_ws(' ', rolname, rolsuper, rolcanlogin, rolcreatedb, rolbypassrls, rolconnlimit, rolpassword,
          extract(epoch FROM rolvaliduntil), pg_has_role(oid, 'r_group', 'USAGE'), pg_has_role(oid, 'r_group', 'USAGE WITH ADMIN OPTION'),
          ARRAY(SELECT has_table_privilege(oid, 't', p) FROM unnest('{SELECT,INSERT,DELETE,INSERT WITH GRANT OPTION}'::text[]) p),
          has_column_privilege(oid, 't', 'secret', 'UPDATE'), has_sequence_privilege(oid, 't_id_seq', 'USAGE'),
          ARRAY(SELECT has_function_privilege(oid, f, 'EXECUTE') FROM unnest('{f,pg_reload_conf,pg_sleep}'::regproc[]) f),
          has_type_privilege(oid, 'e', 'USAGE'), has_database_privilege(oid, 'postgres', 'CONNECT'),
          has_parameter_privilege(oid, 'log_statement', 'SET'), oid = ANY (SELECT unnest(polroles) FROM pg_policy),
          ARRAY(SELECT unnest(setconfig) FROM pg_db_role_setting WHERE setrole = oid ORDER BY 1),
          ARRAY(SELECT defaclacl::text FROM pg_default_acl ORDER BY 1)), E'\n' ORDER BY rolname)
        FROM pg_authid WHERE rolname LIKE 'r\_%'
        """;

    [Theory]
    [InlineData(15)]
    [InlineData(17)]
    public async Task Changes_of_roles_and_grants_arrive_while_following_in_the_pause_and_on_the_way_back(int major)
    {
        await using var import = await StockImport.StartAsync(major);
        var (old, cluster) = (import.Other, import.Cluster);
        await old.ExecuteAsync(Schema);
        await import.FollowAsync();
        await old.ExecuteAsync("""
            REASSIGN OWNED BY r_gone TO r_owner; DROP ROLE r_gone; ALTER ROLE r_old RENAME TO r_new; CREATE ROLE r_late LOGIN NOINHERIT;
            GRANT r_group TO r_late, r_b WITH ADMIN OPTION; REVOKE r_group FROM r_a; ALTER ROLE r_a NOCREATEDB PASSWORD 'two';
            ALTER ROLE r_a RESET work_mem; ALTER ROLE r_a IN DATABASE postgres SET default_transaction_read_only = on;
            REVOKE CONNECT ON DATABASE postgres FROM r_b; REVOKE ALL ON FUNCTION f, pg_sleep FROM PUBLIC;
            ALTER DEFAULT PRIVILEGES REVOKE SELECT ON TABLES FROM r_b; ALTER DEFAULT PRIVILEGES REVOKE ALL ON FUNCTIONS FROM PUBLIC;
            SET ROLE r_a; REVOKE DELETE ON t FROM r_b
            """);
        string wanted = await old.QueryAsync<string>(Rights);
        await Wait.UntilAsync("the dropped role", () => cluster.QueryAsync<bool>("SELECT to_regrole('r_gone') IS NULL"));
        Assert.Equal(wanted.Split('\n'), (await cluster.QueryAsync<string>(Rights)).Split('\n'));

        // The last record before the lock.
        import.IsKilled = () => Task.Run(async () =>
        {
            if (await old.QueryAsync<bool>("SELECT count(*) > 0 FROM pg_subscription"))
            {
                import.IsKilled = null;
                await old.ExecuteAsync("ALTER ROLE r_b NOBYPASSRLS; REVOKE UPDATE (secret) ON t FROM r_group");
                wanted = await old.QueryAsync<string>(Rights);
            }

            return false;
        }).GetAwaiter().GetResult();
        import.Change(order => order with { Reverse = true });
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Reversing);
        Assert.Equal(wanted, await cluster.QueryAsync<string>(Rights));

        await cluster.ExecuteAsync("""
            ALTER ROLE r_new NOLOGIN; ALTER ROLE r_a PASSWORD NULL VALID UNTIL '2020-01-01' CONNECTION LIMIT 0; CREATE ROLE r_newest;
            REVOKE ADMIN OPTION FOR r_group FROM r_b; REVOKE GRANT OPTION FOR ALL ON t FROM r_a CASCADE; REVOKE ALL ON TYPE e FROM PUBLIC;
            REVOKE CONNECT ON DATABASE postgres FROM r_a; REVOKE ALL ON FUNCTION pg_reload_conf FROM r_b;
            REVOKE SET ON PARAMETER log_statement FROM r_b; GRANT USAGE ON t_id_seq TO r_newest; GRANT ALL ON FUNCTION pg_sleep TO PUBLIC
            """);
        wanted = await cluster.QueryAsync<string>(Rights);
        await import.ReachAsync(ImportGoal.Rollback, ImportPhases.RolledBack);
        Assert.Equal(wanted, await old.QueryAsync<string>(Rights));
    }

    [Fact]
    public async Task A_role_that_is_a_superuser_only_in_the_cluster_lends_that_to_nobody_without_consent()
    {
        await using var import = await StockImport.StartAsync(17);
        await import.Cluster.ExecuteAsync("CREATE ROLE boss SUPERUSER; CREATE ROLE app LOGIN BYPASSRLS IN ROLE pg_read_all_data");
        await import.Other.ExecuteAsync("""
            CREATE ROLE boss; CREATE ROLE app LOGIN IN ROLE boss; CREATE TABLE pay (id int PRIMARY KEY); CREATE VIEW mine AS TABLE pay;
            ALTER TABLE pay OWNER TO boss, ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; ALTER VIEW mine OWNER TO boss
            """);
        Assert.Equal(["membership of role app in boss", "role boss"], (await import.ObstaclesAsync()).Select(obstacle => obstacle.Skip));

        import.Skip("role boss");
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        Assert.False(await import.Cluster.QueryAsync<bool>(
            "SELECT rolbypassrls OR oid IN (SELECT member FROM pg_auth_members) FROM pg_roles WHERE rolname = 'app'"));
    }

    [Fact]
    public async Task An_export_and_its_way_back_name_who_would_gain()
    {
        await using var export = await StockImport.StartAsync(17, Admin);
        await export.Other.ExecuteAsync("CREATE ROLE readers; CREATE ROLE tenant LOGIN IN ROLE readers; ALTER ROLE admin NOBYPASSRLS");
        await export.Other.ExecuteAsync("UPDATE pg_authid SET rolname = 'root' WHERE oid = 10");
        await export.Other.ExecuteAsync("CREATE ROLE postgres ROLE admin", user: "root");
        await export.Cluster.ExecuteAsync("""
            CREATE ROLE readers; CREATE ROLE clerk; CREATE FUNCTION f() RETURNS int SECURITY DEFINER RETURN 1;
            ALTER FUNCTION f OWNER TO clerk
            """);
        export.Change(order => order with { Id = "out", Direction = ImportDirection.Export, Reverse = true });
        string[] lacking = ["attribute BYPASSRLS of role admin", "attribute SUPERUSER of role postgres"];
        var obstacles = (await export.ObstaclesAsync()).Select(obstacle => obstacle.Skip).Order(StringComparer.Ordinal);
        Assert.Equal([.. lacking, "membership of role tenant in readers"], obstacles);

        export.Skip(lacking);
        await export.Other.ExecuteAsync("DROP ROLE tenant", user: "root");
        await export.ReachAsync(ImportGoal.Cutover, ImportPhases.Reversing);
        await export.Other.ExecuteAsync("ALTER FUNCTION f OWNER TO postgres", user: "root");
        Assert.EndsWith("To go on: --skip passwords", await export.RefusalAsync(ImportGoal.Rollback), StringComparison.Ordinal);
        export.Skip("passwords");
        Assert.Contains("owner of routine public.f()", await export.RefusalAsync(ImportGoal.Rollback), StringComparison.Ordinal);
        export.Skip("owner of routine public.f()");
        await export.ReachAsync(ImportGoal.Rollback, ImportPhases.RolledBack);
        await export.WarningAsync("hides its passwords");
        Assert.Equal("clerk", await export.Cluster.QueryAsync<string>("SELECT proowner::regrole::text FROM pg_proc WHERE proname = 'f'"));
    }

    [Fact]
    public async Task A_role_gets_all_its_rights_or_the_export_says_how_to_go_on()
    {
        await using var export = await StockImport.StartAsync(17, Admin);
        await export.Other.ExecuteAsync("CREATE ROLE web; ALTER ROLE admin NOBYPASSRLS");
        await export.Cluster.ExecuteAsync("CREATE ROLE auditor BYPASSRLS IN ROLE pg_read_all_data; CREATE ROLE web CREATEDB");
        export.Change(order => order with { Id = "out", Direction = ImportDirection.Export });
        var obstacles = (await export.ObstaclesAsync()).OrderBy(obstacle => obstacle.Skip, StringComparer.Ordinal).ToList();
        Assert.Equal(
            ["attribute BYPASSRLS of role admin", "attribute BYPASSRLS of role auditor", "attribute CREATEDB of role web",
                "membership of role auditor in pg_read_all_data"],
            obstacles.Select(one => one.Skip));

        await export.Other.ExecuteAsync(
            string.Concat(((int[])[0, 2]).Select(i => obstacles[i].Fix.Split("Run there: ")[1].Split("To ")[0])));
        export.Skip(obstacles[3].Skip);
        await export.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        Assert.Equal("admin auditor web", await export.Other.QueryAsync<string>(
            "SELECT string_agg(rolname, ' ' ORDER BY rolname) FROM pg_roles WHERE (rolbypassrls OR rolcreatedb) AND NOT rolsuper"));
    }

    [Fact]
    public async Task Without_a_record_of_what_was_carried_a_dropped_role_and_a_reset_setting_still_go()
    {
        // Release 0.3.0 stored the digests alone.
        const string Forget = """
            DO $$ BEGIN EXECUTE format('COMMENT ON TABLESPACE pg_default IS %L',
              regexp_replace(shobj_description(1663, 'pg_tablespace'), 'nroles', 'nunknown', 'g')); END $$
            """;
        await using var import = await StockImport.StartAsync(17);
        await import.Other.ExecuteAsync("CREATE USER fired; CREATE USER app; ALTER ROLE app SET jit = off; CREATE SEQUENCE s");
        await import.FollowAsync();
        var killed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        import.IsKilled = () => killed.TrySetResult() || killed.Task.IsCompleted;
        import.Change(order => order with { VerifyRequest = "saved" });
        await killed.Task;
        await import.Cluster.ExecuteAsync(Forget, "template1");
        await import.Other.ExecuteAsync("DROP ROLE fired; ALTER ROLE app RESET jit");
        import.IsKilled = null;

        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        Assert.True(await import.Cluster.QueryAsync<bool>(
            "SELECT to_regrole('fired') IS NULL AND rolconfig IS NULL FROM pg_roles WHERE rolname = 'app'"));
    }

    [Fact]
    public async Task A_role_that_serves_other_databases_of_the_old_server_is_not_changed_and_refuses_the_rollback()
    {
        await using var import = await StockImport.StartAsync(17);
        await import.Other.ExecuteAsync("CREATE DATABASE other");
        await import.Other.ExecuteAsync("CREATE TABLE t (); CREATE ROLE leaver LOGIN", "other");
        import.Change(order => order with { Reverse = true, Databases = ["postgres"] });
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Reversing);
        await import.Cluster.ExecuteAsync("DROP ROLE leaver");

        Assert.Contains("Run there: ALTER ROLE \"leaver\" NO", await import.RefusalAsync(ImportGoal.Rollback), StringComparison.Ordinal);
        await import.Other.ExecuteAsync("SELECT", "other", "leaver");
        await import.Other.ExecuteAsync("DROP ROLE leaver", "other");
        await import.ReachAsync(ImportGoal.Rollback, ImportPhases.RolledBack);
    }
}

namespace Redoubt.Compute.Branches;

/// <summary>SQL that clears statistics, materialized views and indexes, which hold copies of values that a script has masked.</summary>
internal static class DerivedData
{
    /// <summary>
    /// Removes the old row versions. It runs after the script's commit, because deleted rows are not dead before then. Without it, any role
    /// could learn their keys, because <c>EXPLAIN ANALYZE</c> counts their index entries.
    /// </summary>
    public const string Vacuum = "VACUUM (INDEX_CLEANUP ON)";

    /// <summary>
    /// Statements for after the commit. A dropped column's large values stay in the TOAST table until a rewrite, and members of
    /// <c>pg_read_all_data</c> may read that table.
    /// </summary>
    public const string Rewrites = """
        SELECT pg_catalog.format('VACUUM FULL %I.%I', nspname, relname)
        FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = relnamespace
        WHERE c.oid IN (SELECT attrelid FROM pg_catalog.pg_attribute WHERE attisdropped AND attlen = -1)
          AND relkind = 'r' AND relpersistence <> 't' AND pg_catalog.pg_relation_size(reltoastrelid) > 0
          AND EXISTS (SELECT FROM pg_catalog.pg_auth_members WHERE roleid = 'pg_read_all_data'::pg_catalog.regrole)
        """;

    /// <summary>For the end of a script's transaction. A rewrite copies a composite value whole, with its dropped attributes.</summary>
    public const string RefuseDroppedAttributes = """
        DO $$
        DECLARE
            altered regtype;
        BEGIN
            FOR altered IN
                SELECT t.oid FROM pg_attribute a JOIN pg_type t ON typrelid = attrelid
                WHERE attisdropped AND attlen = -1 AND age(a.xmin) <= 0
                    AND EXISTS (SELECT FROM pg_auth_members WHERE roleid = 'pg_read_all_data'::regrole)
                    AND EXISTS (
                        SELECT FROM pg_depend WHERE refclassid = t.tableoid AND refobjid IN (t.oid, typarray) AND deptype = 'n'
                            AND classid IN (t.tableoid, 'pg_class'::regclass))
            LOOP
                RAISE 'members of pg_read_all_data could read the dropped attribute of type %; set it to NULL instead', altered;
            END LOOP;
        END $$
        """;

    /// <summary>Deletes the statistics of the shared catalogs. It runs in every other database, because each has its own.</summary>
    public const string ForgetShared =
        "DELETE FROM pg_catalog.pg_statistic WHERE starelid IN (SELECT oid FROM pg_catalog.pg_class WHERE relisshared)";

    // Nothing tells which rows a statistic or a view has come from, so all are rebuilt.
    private const string Rebuild = """
        DO $$
        DECLARE
            analyzed oid[];
            stale regclass[];
            waiting regclass[];
            target regclass;
        BEGIN
            -- A BRIN summary only ever widens. The transaction's locks name the tables that it has written, and the vacuum summarizes them.
            PERFORM brin_desummarize_range(indexrelid, block)
            FROM pg_index JOIN pg_class i ON i.oid = indexrelid JOIN pg_am ON pg_am.oid = relam, generate_series(
                0, pg_relation_size(indrelid) / 8192,
                coalesce((SELECT option_value::int FROM pg_options_to_table(reloptions) WHERE option_name = 'pages_per_range'), 128)) block
            WHERE amname = 'brin' AND relkind = 'i' AND indisvalid AND indrelid = ANY (ARRAY(
                SELECT relation FROM pg_locks WHERE pid = pg_backend_pid() AND locktype = 'relation' AND mode <> 'AccessShareLock'));

            -- ANALYZE alone keeps the old values of an empty table, and of a column whose statistics are turned off.
            -- A catalog's statistics have values too, such as settings and large objects.
            analyzed := ARRAY(SELECT DISTINCT starelid FROM pg_statistic);
            DELETE FROM pg_statistic;
            DELETE FROM pg_statistic_ext_data;
            FOR target IN
                SELECT oid FROM pg_class WHERE (oid >= 16384 OR oid = ANY (analyzed)) AND relkind IN ('r', 'p') AND NOT relispartition
            LOOP
                BEGIN
                    EXECUTE format('ANALYZE %s', target);
                EXCEPTION WHEN SQLSTATE '08000' OR SQLSTATE 'HV000' THEN
                    NULL; -- it has a foreign partition, which a branch cannot reach
                END;
            END LOOP;

            -- All are emptied first. One that reads another then fails until that is refreshed, even through a function.
            stale := ARRAY(SELECT oid FROM pg_class WHERE relkind = 'm' AND relispopulated ORDER BY oid);
            FOREACH target IN ARRAY stale LOOP
                EXECUTE format('REFRESH MATERIALIZED VIEW %s WITH NO DATA', target);
            END LOOP;
            WHILE stale <> '{}' LOOP
                waiting := '{}';
                FOREACH target IN ARRAY stale LOOP
                    BEGIN
                        EXECUTE format('REFRESH MATERIALIZED VIEW %s', target);
                        EXECUTE format('ANALYZE %s', target);
                    EXCEPTION WHEN OTHERS THEN
                        waiting := waiting || target;
                        IF SQLSTATE <> '55000' OR waiting = stale THEN
                            RAISE USING ERRCODE = SQLSTATE, MESSAGE = format('%s: %s', target, SQLERRM);
                        END IF;
                    END;
                END LOOP;
                stale := waiting;
            END LOOP;
        END $$
        """;

    /// <summary>The statements that end a script's transaction. The first ones undo the script's settings.</summary>
    public static readonly IReadOnlyList<string> Statements =
    [
        "CLOSE ALL", "RESET SESSION AUTHORIZATION", "RESET ROLE", "RESET ALL",
        "SET search_path = pg_catalog, pg_temp", "SET event_triggers = off", Rebuild,
    ];
}

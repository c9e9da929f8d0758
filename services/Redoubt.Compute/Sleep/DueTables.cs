using Redoubt.Wal;

namespace Redoubt.Compute.Sleep;

/// <summary>The tables that autovacuum would process (<c>relation_needs_vacanalyze</c>, postmaster/autovacuum.c).</summary>
internal static class DueTables
{
    /// <summary>The lowest <c>autovacuum_freeze_max_age</c> of a table. A smaller growth in age is no reason to look again.</summary>
    public const string AgeStep = "100000";

    /// <summary>A query for the quoted name, whether to vacuum, whether to analyze, and a text that changes when the table does.</summary>
    public static string Query(PgVersion version)
    {
        bool is18 = version >= PgVersion.Pg18;
        string unfrozen = is18 ? "CASE WHEN relpages > 0 THEN 1 - least(relallfrozen, relpages)::float8 / relpages ELSE 1 END" : "1";
        string most = is18 ? $"nullif({Setting("vacuum_max_threshold")}, -1)" : "NULL";
        return $"""
            SELECT oid::regclass::text, vacuum, "analyze",
                   concat_ws(' ', oid, vacuum, "analyze", age(relfrozenxid) / {AgeStep}, mxid_age(relminmxid) / {AgeStep},
                             pg_stat_get_tuples_inserted(oid) + pg_stat_get_tuples_updated(oid) + pg_stat_get_tuples_deleted(oid))
              FROM (SELECT c.*, greatest(c.reltuples, 0) AS tuples, coalesce(c.reloptions, main.reloptions) AS options
                      FROM pg_class c LEFT JOIN pg_class main ON main.reltoastrelid = c.oid
                     WHERE c.relkind IN ('r', 'm', 't') AND c.relpersistence <> 't') c,
                   LATERAL (SELECT age(relfrozenxid) > {Limit("freeze_max_age")}
                                   OR mxid_age(relminmxid) > {Limit("multixact_freeze_max_age")} AS wraps) w,
                   LATERAL (SELECT current_setting('autovacuum')::bool AND (wraps OR coalesce({Option("enabled")}::bool, true)) AS is_on) e,
                   LATERAL (SELECT wraps OR is_on AND (
                                       pg_stat_get_dead_tuples(oid)
                                           > least({Setting("vacuum_threshold")} + {Setting("vacuum_scale_factor")} * tuples, {most})
                                       OR {Setting("vacuum_insert_threshold")} >= 0 AND pg_stat_get_ins_since_vacuum(oid)
                                           > {Setting("vacuum_insert_threshold")}
                                             + {Setting("vacuum_insert_scale_factor")} * tuples * {unfrozen}) AS vacuum,
                                   is_on AND relkind <> 't' AND oid <> 'pg_statistic'::regclass AND pg_stat_get_mod_since_analyze(oid)
                                       > {Setting("analyze_threshold")} + {Setting("analyze_scale_factor")} * tuples AS "analyze") d
             WHERE vacuum OR "analyze" ORDER BY wraps DESC, oid
            """;
    }

    private static string Option(string name) =>
        $"(SELECT btrim(option_value) FROM pg_options_to_table(options) WHERE option_name = 'autovacuum_{name}')";

    private static string Setting(string name) => $"coalesce({Option(name)}, current_setting('autovacuum_{name}'))::float8";

    private static string Limit(string name) => $"least({Option(name)}::float8, current_setting('autovacuum_{name}')::float8)";
}

using Redoubt.Wal;

namespace Redoubt.Compute.Branches;

/// <summary>PostgreSQL's settings on a history command's temporary branch. It keeps the cluster's libraries for the data.</summary>
internal static class InspectedServer
{
    private static readonly string[] Parameters =
    [
        "shared_buffers=16MB", "huge_pages=off", "event_triggers=off", "summarize_wal=off", "max_parallel_workers_per_gather=0",
        "max_parallel_maintenance_workers=0", "temp_file_limit=-1", "synchronous_standby_names=", "log_statement=none",
        "log_min_duration_statement=-1",

        // The cluster's values may be meant for far more memory than the command's pod has.
        "work_mem=16MB", "maintenance_work_mem=64MB", "wal_buffers=4MB", "min_dynamic_shared_memory=0",
    ];

    /// <summary>On the command line, which neither the cluster's parameters nor <c>ALTER SYSTEM</c> overrule.</summary>
    public static IReadOnlyList<string> Switches(PgVersion version) =>
    [
        .. ScriptRun.PrivateServer,
        .. Parameters.Concat(version >= PgVersion.Pg18 ? ["io_method=sync"] : []).SelectMany(parameter => new[] { "-c", parameter }),
    ];
}

namespace Redoubt.Control.Postgres;

/// <summary>
/// The parameters that are Redoubt's to set. The command line, the operator and the agent all judge by this list, and tests hold the
/// rules of the custom resource and docs/reference/parameters.md to it.
/// </summary>
public static class FixedParameters
{
    private const string NoImages = "storage never holds a torn page";
    private const string Archived = "storage archives WAL; use spec.objectStore, or up --archive";
    private const string Logged = "the agent collects the server log; read it with kubectl logs, or redoubt logs";
    private const string Socket = "the Unix socket is the agent's";
    private const string Tls = "the agent sets up TLS; use spec.tls, or up --tls";
    private const string Standby = "the agent sets up replicas; use spec.replicas";
    private const string Recovery = "recovery is done by storage; use spec.restoreTo, or redoubt restore";
    private const string Cache = "the local disk is only a cache";
    private const string Include = "write each parameter into spec.postgres.parameters";

    public static IReadOnlyList<FixedParameter> All { get; } =
    [
        new("fsync", "a WAL flush waits for the storage quorum, and all other syncs cost nothing", "on"),
        new("full_page_writes", NoImages, "off"),
        new("wal_log_hints", NoImages, "off"),
        new("wal_init_zero", Cache, "off"),
        new("wal_sync_method", "fdatasync of WAL is what waits for the storage quorum", "fdatasync"),
        new("restart_after_crash", "the agent restarts PostgreSQL from storage", "off"),
        new("allow_alter_system", "parameters belong in the cluster's manifest", "off"),
        new("archive_mode", Archived, "off"),
        new("archive_command", Archived),
        new("archive_library", Archived),
        new("summarize_wal", "storage takes the snapshots", "off"),
        new("logging_collector", Logged, "off"),
        new("log_destination", Logged, "stderr"),
        new("log_directory", Logged),
        new("log_filename", Logged),
        new("data_directory", "the agent builds it"),
        new("config_file", "the agent writes it"),
        new("hba_file", "the agent writes it; use spec.postgres.pgHBA"),
        new("ident_file", "the agent writes it"),
        new("external_pid_file", "the agent watches the process"),
        new("port", "it is 5432 on Kubernetes; locally use up --port"),
        new("listen_addresses", "it is the pod's address on Kubernetes, and loopback locally"),
        new("unix_socket_directories", Socket),
        new("unix_socket_permissions", Socket, "0700"),
        new("unix_socket_group", Socket),
        new("ssl", Tls),
        new("ssl_cert_file", Tls),
        new("ssl_key_file", Tls),
        new("ssl_ca_file", Tls),
        new("hosts_file", Tls),
        new("primary_conninfo", Standby),
        new("primary_slot_name", Standby, IsTolerated: true),
        new("hot_standby", Standby, IsTolerated: true),
        new("restore_command", Recovery),
        new("recovery_target", Recovery),
        new("recovery_target_action", Recovery, IsTolerated: true),
        new("recovery_target_inclusive", Recovery, IsTolerated: true),
        new("recovery_target_lsn", Recovery, IsTolerated: true),
        new("recovery_target_name", Recovery, IsTolerated: true),
        new("recovery_target_time", Recovery, IsTolerated: true),
        new("recovery_target_timeline", Recovery, IsTolerated: true),
        new("recovery_target_xid", Recovery, IsTolerated: true),
        new("checkpoint_flush_after", Cache, "0"),
        new("backend_flush_after", Cache, "0"),
        new("bgwriter_flush_after", Cache, "0"),
        new("debug_io_direct", "pages from storage arrive through buffered reads", ""),
        new("include", Include),
        new("include_dir", Include),
        new("include_if_exists", Include),
        new("wal_level", "storage rebuilds pages from WAL", Allowed: ["replica", "logical"]),
        new("io_method", "reads through io_uring would miss the pages that are in storage", Allowed: ["sync", "worker"]),
        new("file_copy_method", "a cloned file would miss the pages that are in storage", Allowed: ["copy"]),
        new("dynamic_shared_memory_type", "System V segments would outlive a crash", Allowed: ["posix", "mmap"]),
    ];

    /// <summary>Why the parameter may not be set to this value, as a sentence without its full stop; null if it may.</summary>
    /// <param name="name">The parameter's name, in upper or lower case.</param>
    /// <param name="value">The value, without quotes.</param>
    public static string? ReasonAgainst(string name, string value) =>
        All.FirstOrDefault(p => p.Name.Equals(name, StringComparison.OrdinalIgnoreCase)) switch
        {
            null => null,
            { Allowed: null } rule => $"{rule.Name} is set by Redoubt: {rule.Reason}",
            { Allowed: var allowed } when allowed.Contains(value, StringComparer.OrdinalIgnoreCase) => null,
            { Allowed: var allowed } rule => $"{rule.Name} is set by Redoubt: {rule.Reason}; use {string.Join(" or ", allowed)}",
        };
}

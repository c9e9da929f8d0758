namespace Redoubt.Control.Postgres;

/// <summary>
/// Warnings about parameters that PostgreSQL accepts, but that have no effect or an unexpected one here. The parameters are still set. The
/// agent adds the warnings that depend on the disk, the memory or the volume.
/// </summary>
public static class ParameterWarnings
{
    private const string NoArchiver = "it has no effect on the WAL archive, which storage writes and cleans up";
    private const string NoLogFiles = "it has no effect, because the agent collects the server log";
    private const string NoRecovery = "it has no effect, because PostgreSQL does no crash recovery here";
    private const string NoReason = "the status cannot give the reason when PostgreSQL fails to start";

    private static readonly Rule[] Rules =
    [
        new("synchronous_standby_names", IsSet,
            "every commit waits until a standby of your own confirms it, and Redoubt's replicas never do; "
            + "remove it unless you run such a standby, because commits are on a storage quorum anyway"),
        new("synchronous_commit", v => Is(v, "remote_apply"),
            "commits do not wait for Redoubt's replicas; to read your writes on one, wait there for the commit's LSN"),
        new("synchronized_standby_slots", IsSet,
            "logical failover slots wait for these physical slots, and Redoubt's replicas have none; remove it unless you run a standby"),
        new("sync_replication_slots", ParameterValue.IsOn, "it has no effect; replication slots are in storage and survive a failover"),
        new("wal_receiver_create_temp_slot", ParameterValue.IsOn, "it has no effect, because replicas read WAL from storage"),
        new("recovery_min_apply_delay", IsNotZero,
            "it delays every replica, so that storage keeps more page versions, the read-only endpoint leaves out replicas "
            + "more than 10 s behind, and a failover starts with an empty cache; to undo mistakes, set spec.history.window"),
        new("max_wal_senders", v => !IsNotZero(v), "replicas work, but hot_standby_feedback and pg_basebackup need a WAL sender"),
        new("max_standby_archive_delay", Always, "it has no effect, because replicas only stream; set max_standby_streaming_delay"),
        new("ignore_invalid_pages", ParameterValue.IsOn, "it has no effect; a replica that meets an invalid page restarts from storage"),
        new("zero_damaged_pages", ParameterValue.IsOn,
            "it discards the rows of a page that is damaged only in the local cache, though storage has it intact; "
            + "replace the compute's disk instead"),
        new("ignore_checksum_failure", ParameterValue.IsOn, "it has no effect, because data checksums are off and storage has its own"),
        new("archive_timeout", IsNotZero, NoArchiver),
        new("archive_cleanup_command", IsSet, NoArchiver),
        new("recovery_end_command", IsSet, "it is never run, because the agent ends recovery, not PostgreSQL"),
        new("recovery_init_sync_method", Always, NoRecovery),
        new("remove_temp_files_after_crash", Always, NoRecovery),
        new("data_sync_retry", ParameterValue.IsOn, "it has no effect, because data files are a cache and are never synced"),
        new("wal_skip_threshold", Always, "it has no effect, because wal_level is never minimal"),
        new("wal_summary_keep_time", Always, "it has no effect, because summarize_wal is off"),
        new("superuser_reserved_connections", v => !IsNotZero(v),
            "clients can take the connections that the agent needs for reloads, checkpoints and metrics; reserve 3"),
        new("password_encryption", v => Is(v, "md5"),
            "Redoubt's own pg_hba.conf lines never accept an MD5 password; add a line with md5 to spec.postgres.pgHBA"),
        new("ssl_sni", ParameterValue.IsOn, "it has no effect, because the agent sets up one certificate for all host names"),
        new("ssl_passphrase_command", IsSet, "it is never run; give the server's key without a passphrase"),
        new("log_min_messages", v => v.Contains("panic", StringComparison.OrdinalIgnoreCase), NoReason),
        new("lc_messages", v => !IsEnglish(v), NoReason + ", unless the messages are in English"),
        new("log_file_mode", Always, NoLogFiles),
        new("log_rotation_age", IsNotZero, NoLogFiles),
        new("log_rotation_size", IsNotZero, NoLogFiles),
        new("log_truncate_on_rotation", ParameterValue.IsOn, NoLogFiles),
        new("syslog_facility", Always, NoLogFiles),
        new("syslog_ident", Always, NoLogFiles),
        new("syslog_sequence_numbers", Always, NoLogFiles),
        new("syslog_split_messages", Always, NoLogFiles),
    ];

    public static IEnumerable<string> Names => Rules.Select(r => r.Name);

    /// <summary>A <see cref="Sentence"/> for each of the given parameters whose value deserves a warning.</summary>
    /// <param name="parameters">The parameters, with names in lower case.</param>
    public static IEnumerable<string> Of(IReadOnlyDictionary<string, string> parameters) =>
        from rule in Rules
        let value = parameters.GetValueOrDefault(rule.Name)
        where value is not null && rule.Applies(value)
        select Sentence(rule.Name, value, rule.Warning);

    /// <summary>A warning as it is shown, without a full stop.</summary>
    public static string Sentence(string name, string value, string warning) => $"{name} = {value}: {warning}";

    private static bool Always(string _) => true;

    private static bool IsSet(string value) => !string.IsNullOrWhiteSpace(value);

    private static bool IsNotZero(string value) => ParameterValue.Number(value) != 0;

    private static bool Is(string value, string word) => value.Equals(word, StringComparison.OrdinalIgnoreCase);

    private static bool IsEnglish(string locale) => locale.Split('.', '_')[0] is "" or "C" or "POSIX" or "en";

    private sealed record Rule(string Name, Func<string, bool> Applies, string Warning);
}

namespace Redoubt.Control.Environments;

/// <summary>Names of the variables that the operator and the supervisor set; see docs/reference/configuration.md.</summary>
public static class Variables
{
    // Storage and compute
    public const string Volume = "REDOUBT_VOLUME";
    public const string Copies = "REDOUBT_COPIES";
    public const string WriteQuorum = "REDOUBT_WRITE_QUORUM";
    public const string ReadQuorum = "REDOUBT_READ_QUORUM";
    public const string Groups = "REDOUBT_GROUPS";
    public const string PgVersion = "REDOUBT_PG_VERSION";
    public const string Segments = "REDOUBT_SEGMENTS";
    public const string Tls = "REDOUBT_TLS";
    public const string TlsDir = "REDOUBT_TLS_DIR";
    public const string LogFormat = "REDOUBT_LOG_FORMAT";
    public const string Name = "REDOUBT_NAME";
    public const string DataDir = "REDOUBT_DATA_DIR";
    public const string HttpListen = "REDOUBT_HTTP_LISTEN";
    public const string ScrubAtStart = "REDOUBT_SCRUB_AT_START";
    public const string Drills = "REDOUBT_DRILLS";
    public const string DrillTokenFile = "REDOUBT_DRILL_TOKEN_FILE";

    // Storage
    public const string Index = "REDOUBT_INDEX";
    public const string Zone = "REDOUBT_ZONE";
    public const string ZoneFile = "REDOUBT_ZONE_FILE";
    public const string Listen = "REDOUBT_LISTEN";
    public const string Archive = "REDOUBT_ARCHIVE";
    public const string RepairArchive = "REDOUBT_REPAIR_ARCHIVE";
    public const string ArchiveKeyFile = "REDOUBT_ARCHIVE_KEY_FILE";
    public const string ArchiveRetentionHours = "REDOUBT_ARCHIVE_RETENTION_HOURS";
    public const string HistoryWindowMs = "REDOUBT_HISTORY_WINDOW_MS";
    public const string HistoryMaxBytes = "REDOUBT_HISTORY_MAX_BYTES";
    public const string HistoryCeilingBytes = "REDOUBT_HISTORY_CEILING_BYTES";
    public const string Cluster = "REDOUBT_CLUSTER";
    public const string Fork = "REDOUBT_FORK";
    public const string RestoreFile = "REDOUBT_RESTORE_FILE";

    // The command "Redoubt.Storage locate", which resolves a recovery target in an archive
    public const string RestoreVolume = "REDOUBT_RESTORE_VOLUME";
    public const string RestoreLsn = "REDOUBT_RESTORE_LSN";
    public const string RestoreTime = "REDOUBT_RESTORE_TIME";
    public const string RestoreFollow = "REDOUBT_RESTORE_FOLLOW";
    public const string RestoreProve = "REDOUBT_RESTORE_PROVE";
    public const string RestoreUnverified = "REDOUBT_RESTORE_UNVERIFIED";
    public const string AnswerFile = "REDOUBT_ANSWER_FILE";

    // Compute
    public const string Role = "REDOUBT_ROLE";
    public const string RoleFile = "REDOUBT_ROLE_FILE";
    public const string TurnFile = "REDOUBT_TURN_FILE";
    public const string ClusterUid = "REDOUBT_CLUSTER_UID";
    public const string AsOf = "REDOUBT_AS_OF";
    public const string CopyId = "REDOUBT_COPY_ID";
    public const string FollowFile = "REDOUBT_FOLLOW_FILE";
    public const string Follow = "REDOUBT_FOLLOW";
    public const string FollowVolume = "REDOUBT_FOLLOW_VOLUME";
    public const string FollowKeyFile = "REDOUBT_FOLLOW_KEY_FILE";
    public const string PeerFile = "REDOUBT_PEER_FILE";
    public const string PgBin = "REDOUBT_PG_BIN";
    public const string Shim = "REDOUBT_SHIM";
    public const string Extensions = "REDOUBT_EXTENSIONS";
    public const string ExtensionsDir = "REDOUBT_EXTENSIONS_DIR";
    public const string CheckParameters = "REDOUBT_CHECK_PARAMETERS";
    public const string Port = "REDOUBT_PORT";
    public const string ListenAddresses = "REDOUBT_LISTEN_ADDRESSES";
    public const string ParametersFile = "REDOUBT_PARAMETERS_FILE";
    public const string HbaFile = "REDOUBT_HBA_FILE";
    public const string ServerTlsDir = "REDOUBT_SERVER_TLS_DIR";
    public const string SuperuserPasswordFile = "REDOUBT_SUPERUSER_PASSWORD_FILE";
    public const string AppDatabase = "REDOUBT_APP_DATABASE";
    public const string AppUser = "REDOUBT_APP_USER";
    public const string AppPasswordFile = "REDOUBT_APP_PASSWORD_FILE";
    public const string DeclaredFile = "REDOUBT_DECLARED_FILE";
    public const string RolePasswordsDir = "REDOUBT_ROLE_PASSWORDS_DIR";
    public const string CacheSizeMb = "REDOUBT_CACHE_SIZE_MB";
    public const string DiskSizeFile = "REDOUBT_DISK_SIZE_FILE";
    public const string DiskKeepFreePercent = "REDOUBT_DISK_KEEP_FREE_PERCENT";
    public const string VolumeMarkerFile = "REDOUBT_VOLUME_MARKER_FILE";
    public const string LeaseMs = "REDOUBT_LEASE_MS";
    public const string InitDbEncoding = "REDOUBT_INITDB_ENCODING";
    public const string InitDbLocale = "REDOUBT_INITDB_LOCALE";
    public const string InitDbProvider = "REDOUBT_INITDB_PROVIDER";
    public const string InitDbProviderLocale = "REDOUBT_INITDB_PROVIDER_LOCALE";
    internal const string Namespace = "REDOUBT_NAMESPACE", PodNamespace = "REDOUBT_POD_NAMESPACE";
    public const string GatewayFile = "REDOUBT_GATEWAY_FILE";
    public const string Branch = "REDOUBT_BRANCH";
    public const string BranchScriptsFile = "REDOUBT_BRANCH_SCRIPTS_FILE";
    public const string ImportFile = "REDOUBT_IMPORT_FILE";
    public const string ImportUriFile = "REDOUBT_IMPORT_URI_FILE";
    public const string LoadHistory = "REDOUBT_LOAD_HISTORY";
    public const string CustomQueriesDir = "REDOUBT_CUSTOM_QUERIES_DIR";
    public const string AnyArchitecture = "REDOUBT_ANY_ARCHITECTURE";
    public const string UpgradeOldBin = "REDOUBT_UPGRADE_OLD_BIN";
    public const string UpgradeOldExtensions = "REDOUBT_UPGRADE_OLD_EXTENSIONS";
    public const string UpgradeMode = "REDOUBT_UPGRADE_MODE";
    public const string UpgradeSuperuser = "REDOUBT_UPGRADE_SUPERUSER";
    public const string UpgradeChar = "REDOUBT_UPGRADE_CHAR";

    // The command "Redoubt.Compute history", which runs the history commands
    public const string HistoryLiveHost = "REDOUBT_HISTORY_LIVE_HOST";
    public const string HistoryLivePort = "REDOUBT_HISTORY_LIVE_PORT";
    public const string HistoryLiveUser = "REDOUBT_HISTORY_LIVE_USER";
    public const string HistoryLivePasswordFile = "REDOUBT_HISTORY_LIVE_PASSWORD_FILE";
    public const string HistoryLiveTlsDir = "REDOUBT_HISTORY_LIVE_TLS_DIR";
    public const string HistoryDatabase = "REDOUBT_HISTORY_DATABASE";

    // Node of a storage pool
    internal const string StoragePool = "REDOUBT_STORAGE_POOL";
    internal const string StoragePoolKeyFile = "REDOUBT_STORAGE_POOL_KEY_FILE";
    internal const string StoragePoolRunDir = "REDOUBT_STORAGE_POOL_RUN_DIR";
    internal const string StoragePoolFolders = "REDOUBT_STORAGE_POOL_FOLDERS";

    // Gateway
    public const string LinkListen = "REDOUBT_LINK_LISTEN";
    public const string GatewayPeers = "REDOUBT_GATEWAY_PEERS";
    public const string GatewayDomains = "REDOUBT_GATEWAY_DOMAINS";
    public const string BranchListen = "REDOUBT_BRANCH_LISTEN";

    // Change stream, and its reader
    public const string StreamDefinition = "REDOUBT_STREAM";
    public const string StreamPrimary = "REDOUBT_STREAM_PRIMARY";
    public const string StreamGateway = "REDOUBT_STREAM_GATEWAY";
    public const string StreamDrop = "REDOUBT_STREAM_DROP";
    public const string StreamGeneration = "REDOUBT_STREAM_GENERATION";
    public const string KafkaSecretsDir = "REDOUBT_KAFKA_SECRETS_DIR";
    public const string ReaderSocket = "REDOUBT_READER_SOCKET";
}

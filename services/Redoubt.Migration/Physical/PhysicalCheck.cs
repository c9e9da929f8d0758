using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Physical;

/// <summary>Finds the obstacles to a physical import and to its cutover. It only reads.</summary>
public sealed class PhysicalCheck
{
    private const string Logically = "import without --physical";

    /// <summary>3.5 TiB. The positions of import items end at 4 TiB (docs/decisions/0003), and each file takes an item too.</summary>
    private const long MostBytes = 7L << 39;

    /// <summary>Each query returns a row when its finding applies. The row's text stands for <c>{0}</c>.</summary>
    private static readonly (bool Blocks, string Query, string Problem, string Fix)[] ServerRules =
    [
        (true, "SELECT setting FROM pg_settings WHERE name = 'wal_level' AND setting = 'minimal'",
            "The source has wal_level = minimal.", "Set wal_level = replica there, and restart it."),
        (true, "SELECT current_setting('wal_segment_size') WHERE current_setting('wal_segment_size') <> '16MB'",
            "The source has WAL segments of {0}, and Redoubt needs 16MB.",
            $"Stop it cleanly and run pg_resetwal --wal-segsize=16, or {Logically}."),
        (true, "SELECT setting FROM pg_settings WHERE name = 'synchronous_standby_names' AND setting LIKE '%*%'",
            "With synchronous_standby_names = '{0}', the source's commits can wait for the import.", "Name the standbys instead of *."),
        (true, "SELECT string_agg(rm_name, ', ') FROM pg_get_wal_resource_managers() WHERE NOT rm_builtin",
            "The source loads the WAL resource manager {0}, whose records Redoubt cannot redo.",
            $"Remove the extension from shared_preload_libraries, or {Logically}."),
        (true, "SELECT '' WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = 'postgres' AND datallowconn)",
            "The source has no open database \"postgres\", which the import and the cluster's URIs use.",
            "Create it, or allow connections."),
        (true, "SELECT '' WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'postgres' AND rolsuper AND rolcanlogin)",
            "The source has no superuser \"postgres\", whom the cluster's URIs name.", "Run CREATE ROLE postgres SUPERUSER LOGIN there."),
        (false, "SELECT rolname::text FROM pg_roles WHERE oid = 10 AND rolname <> 'postgres'",
            "The source's first superuser is \"{0}\", and the cluster's superuser password applies to that role.",
            "Log in with that name."),
        (false, "SELECT '' WHERE current_setting('max_slot_wal_keep_size') = '-1'",
            "The source keeps all its WAL during the copy and while the import is stopped, which can fill its disk.",
            "Leave room for that WAL, or set max_slot_wal_keep_size there."),
        (false, "SELECT string_agg(slot_name, ', ' ORDER BY slot_name) FROM pg_replication_slots WHERE slot_type = 'logical'",
            "Logical replication slots are not copied, and the cutover disconnects their consumers: {0}.",
            "Let each consumer catch up before the cutover, and give it a new slot afterwards."),
        (false, "SELECT string_agg(quote_literal(gid), ', ' ORDER BY gid) FROM pg_prepared_xacts",
            "The cutover is refused while the source has prepared transactions: {0}.", "Commit them or roll them back before it."),
        (false, "SELECT string_agg(rolname, ', ' ORDER BY rolname) FROM pg_authid WHERE rolcanlogin AND rolpassword LIKE 'md5%'",
            "These roles have MD5 passwords, which a scram-sha-256 rule refuses: {0}.", "Set their passwords again, or add an md5 rule."),
        (false, "SELECT string_agg(spcname, ', ' ORDER BY spcname) FROM pg_tablespace WHERE oid >= 16384",
            "These tablespaces keep their names, but not their locations: {0}.", "Size the cluster's storage for all of them."),
    ];

    /// <summary>The parameters that change what a statement does, or how many can run.</summary>
    private const string Settings = """
        SELECT name, value FROM (
          SELECT s.name, s.category, s.boot_val, coalesce(
              CASE s.source WHEN 'command line' THEN current_setting(s.name) END,
              (SELECT f.setting FROM pg_file_settings f WHERE lower(f.name) = lower(s.name) ORDER BY seqno DESC LIMIT 1)) AS value
          FROM pg_settings s) given
        WHERE value <> boot_val AND (category ~ '^(Client Connection Defaults|Version and Platform|Customized)' OR name IN (
          'max_connections', 'max_prepared_transactions', 'max_locks_per_transaction', 'track_commit_timestamp', 'wal_level'))
          AND name <> 'lc_messages' AND name !~* 'password|secret|key|conninfo'
        ORDER BY 1
        """;

    private readonly List<ImportFinding> _findings = [];

    private PhysicalCheck()
    {
    }

    /// <summary>Obstacles first, then warnings.</summary>
    public IReadOnlyList<ImportFinding> Findings => [.. _findings.OrderByDescending(finding => finding.Blocks)];

    /// <summary>The databases that admit connections. All of them are copied.</summary>
    public IReadOnlyList<string> Databases { get; private set; } = [];

    public long Bytes { get; private set; }

    /// <summary>Whether the import's slot exists, because an earlier agent has begun the copy.</summary>
    public bool HasBegun { get; private set; }

    /// <exception cref="CliException">The source cannot be reached, or refuses the login.</exception>
    public static async Task<PhysicalCheck> RunAsync(PhysicalSource source, PhysicalTarget target, CancellationToken cancellation)
    {
        var check = new PhysicalCheck();
        var needs = new TargetNeeds();
        try
        {
            await using (var session = await source.OpenAsync(cancellation))
            {
                if (!await check.IsPossibleAsync(session, target, cancellation))
                {
                    return check;
                }

                await check.CheckServerAsync(source, session, cancellation);
                await check.CheckAccountsAsync(session, target, cancellation);
                await needs.AddServerAsync(session, cancellation);
                needs.AddSettings(await session.RowsAsync(Settings, row => (row.GetString(0), row.GetString(1)), cancellation), target);
            }

            foreach (string database in check.Databases)
            {
                await using var session = await source.Server.OpenAsync(database, cancellation);
                check._findings.AddRange(await UnloggedData.FindAsync(session, cancellation));
                await needs.AddDatabaseAsync(session, cancellation);
            }
        }
        catch (NpgsqlException e)
        {
            throw source.Server.Failure(e, "postgres");
        }

        check._findings.AddRange(await needs.UnmetAsync(target, cancellation));
        return check;
    }

    private async Task<bool> IsPossibleAsync(NpgsqlConnection session, PhysicalTarget target, CancellationToken cancellation)
    {
        int major = session.PostgreSqlVersion.Major;
        if (major != target.Major)
        {
            _findings.Add(new(
                true, $"The source has PostgreSQL {major} and the cluster {target.Major}, but a physical import needs the same.",
                major is 17 or 18 or 19 ? $"Use a cluster of PostgreSQL {major}, or {Logically}." : "Import without --physical."));
        }

        if (!await session.ScalarAsync<bool>("SELECT current_setting('is_superuser')::bool", cancellation))
        {
            _findings.Add(new(true, $"User \"{session.UserName}\" is no superuser, so it can neither read the source's files nor close it.",
                $"Name a superuser in the URI (enableSuperuserAccess in CloudNativePG), or {Logically}."));
        }

        if (await session.ScalarAsync<bool>("SELECT pg_is_in_recovery()", cancellation))
        {
            _findings.Add(new(true, "The source is a standby, where the cutover cannot stop writes.", "Name the primary in the URI."));
        }

        return _findings.Count == 0;
    }

    private async Task CheckServerAsync(PhysicalSource source, NpgsqlConnection session, CancellationToken cancellation)
    {
        foreach (var (blocks, query, problem, fix) in ServerRules)
        {
            if (await session.ScalarAsync<string>(query, cancellation) is { } value)
            {
                _findings.Add(new(blocks, problem.Replace("{0}", value, StringComparison.Ordinal), fix));
            }
        }

        Databases = await session.TextsAsync(UnloggedData.Databases, cancellation);
        Bytes = await session.ScalarAsync<long>("SELECT sum(pg_database_size(oid))::int8 FROM pg_database", cancellation);
        if (Bytes > MostBytes)
        {
            _findings.Add(new(true, "The source is larger than 3.5 TiB, the limit of a physical import.", "Import without --physical."));
        }

        const string Slots = """
            SELECT coalesce(bool_or(slot_name = $1), false), count(*) < current_setting('max_replication_slots')::int
            FROM pg_replication_slots
            """;
        var slots = await session.RowsAsync(Slots, row => (row.GetBoolean(0), row.GetBoolean(1)), cancellation, source.Name);
        (HasBegun, bool hasFreeSlot) = slots[0];
        if (HasBegun)
        {
            return;
        }

        // Closed databases are an obstacle only before the start. Later, the import's own cutover may have closed them.
        _findings.AddRange(await UnloggedData.ClosedAsync(session, cancellation) is { } closed ? [closed] : []);
        if (!hasFreeSlot)
        {
            _findings.Add(new(true, "The source has no free replication slot.", "Drop one, or raise max_replication_slots there."));
        }

        try
        {
            await using var replication = await source.OpenReplicationAsync(cancellation);
            await replication.IdentifySystem(cancellation);
        }
        catch (NpgsqlException e)
        {
            _findings.Add(new(true, $"The source refuses a replication connection ({(e as PostgresException)?.MessageText ?? e.Message}).",
                e is PostgresException { SqlState: PostgresErrorCodes.TooManyConnections } ? "Raise max_wal_senders there, and restart it."
                : $"Add \"host replication {session.UserName} all scram-sha-256\" to its pg_hba.conf, and connect without a pooler."));
        }
    }

    private async Task CheckAccountsAsync(NpgsqlConnection session, PhysicalTarget target, CancellationToken cancellation)
    {
        const string Replaced = "SELECT string_agg(rolname, ', ' ORDER BY oid) FROM pg_roles WHERE (oid = 10 AND $1) OR rolname = $2";
        if (await session.ScalarAsync<string>(Replaced, cancellation, target.SetsSuperuserPassword, target.AppRole ?? "") is { } roles)
        {
            _findings.Add(new(false, $"The cluster's own passwords replace those of these roles at the cutover: {roles}.",
                "Give the clients the cluster's credentials, or give the cluster the old passwords."));
        }

        const string Exists = "SELECT EXISTS (SELECT FROM pg_roles WHERE rolname = $1)";
        if (target.AppRole is { } app && !await session.ScalarAsync<bool>(Exists, cancellation, app))
        {
            _findings.Add(new(false, $"The source has no role \"{app}\", which the cluster's credentials name.",
                "Create it on the source, or set spec.database to a database and an owner that exist there."));
        }

        if (target.AppDatabase is { } database && !Databases.Contains(database))
        {
            _findings.Add(new(false, $"The source has no open database \"{database}\", which the cluster's URIs name.",
                "Create it on the source, or set spec.database to a database and an owner that exist there."));
        }
    }
}

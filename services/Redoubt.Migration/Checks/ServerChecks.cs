using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;
using Redoubt.Processes;

namespace Redoubt.Migration.Checks;

/// <summary>Checks a whole server. Each database takes one slot, WAL sender, worker and replication origin.</summary>
internal static partial class ServerChecks
{
    private const int OldestMajor = 14;

    private const string Prepared = "SELECT format('%L in database %I', gid, database) FROM pg_prepared_xacts ORDER BY prepared";

    private const string OldTransactions = """
        SELECT pid::text FROM pg_stat_activity WHERE backend_xid IS NOT NULL AND xact_start < now() - interval '1 minute'
        ORDER BY xact_start
        """;

    private const string Superusers = $"""
        SELECT DISTINCT quote_ident(rolname) FROM pg_stat_activity JOIN pg_roles r ON r.oid = usesysid
        WHERE rolsuper AND datname = ANY ($1) AND pid <> pg_backend_pid() AND application_name NOT LIKE 'redoubt%'
          AND coalesce(backend_type, 'client backend') = 'client backend' AND rolname <> 'rdsadmin' ORDER BY 1
        """;

    private const string Slots = $"""
        SELECT slot_name::text FROM pg_replication_slots WHERE database = ANY ($1) AND slot_name NOT LIKE {Scope.OwnNames} ORDER BY 1
        """;

    /// <summary>The obstacle of a server that is too old for any other check; null if it is recent enough.</summary>
    public static Obstacle? TooOld(string role, int major) => major >= OldestMajor ? null : Blocker(
        "version", $"The {role} runs PostgreSQL {major}, and {OldestMajor} or later is needed.",
        $"Upgrade the {role}, or move the data with pg_dump and pg_restore.");

    /// <summary>
    /// Checks a move to an older version. The cluster's <c>pg_dump</c> reads no newer server. An older server loads a dump unless that uses
    /// newer features.
    /// </summary>
    public static Obstacle? Downgrade(int source, int target, bool export) => export switch
    {
        _ when source <= target => null,
        true => Warning("version", $"The target runs PostgreSQL {target}, so queries and function bodies with newer features fail.",
            $"Test the application there, or export to PostgreSQL {source} or later."),
        false => Blocker("version", $"The source runs PostgreSQL {source}, which is newer than the cluster's PostgreSQL {target}.",
            $"Import into a cluster of PostgreSQL {source}."),
    };

    /// <summary>Checks that a server can send changes: the source, or the target for reverse replication.</summary>
    /// <param name="slots">How many more slots it needs.</param>
    public static IEnumerable<Obstacle> Publisher(ServerFacts server, int slots, Severity severity)
    {
        string role = server.Role;
        if (server["wal_level"] != "logical")
        {
            yield return new(severity, "wal-level", null, $"The {role} has wal_level = {server["wal_level"]}, so it cannot send changes.",
                server["rds.logical_replication"] is "" ? server.Set("wal_level", "logical") : server.Set("rds.logical_replication", 1));
        }

        if (!server.Is("replicates"))
        {
            yield return new(severity, "replication-right", null, $"User {server.User} may not replicate from the {role}.",
                server["rds.logical_replication"] is ""
                    ? $"Run as a superuser: ALTER ROLE {server.User} REPLICATION;"
                    : $"Run: GRANT rds_replication TO {server.User};");
        }

        if (MatchesImport().IsMatch(server["synchronous_standby_names"]))
        {
            yield return new(severity, "synchronous-standby", null,
                $"The {role} has synchronous_standby_names = '{server["synchronous_standby_names"]}', so its commits could wait for the "
                + "subscription, or count it in place of a standby.",
                "List the standbys by name in synchronous_standby_names, and reload.");
        }

        // One more WAL sender is needed: one that has exported a snapshot, or lost its peer, lives on beside its successor for a while.
        int senders = slots == 0 ? 0 : slots + 1;
        foreach (var lack in LowLimits(
            server, severity, ("max_replication_slots", "slots", slots), ("max_wal_senders", "senders", senders)))
        {
            yield return lack;
        }
    }

    /// <summary>Checks that a server can apply changes: the target, or the source for reverse replication.</summary>
    /// <param name="subscriptions">How many more subscriptions the server must run.</param>
    public static IEnumerable<Obstacle> Subscriber(ServerFacts server, int subscriptions, Severity severity)
    {
        if (!server.Is("subscribes"))
        {
            yield return new(severity, "subscription-right", null,
                $"User {server.User} may not create a subscription on the {server.Role}.",
                server.Major >= 16 ? $"Run as a superuser: GRANT pg_create_subscription TO {server.User};" : "Connect as a superuser.");
        }

        // The launcher takes one background worker too.
        string origins = server.Major >= 18 ? "max_active_replication_origins" : "max_replication_slots";
        foreach (var lack in LowLimits(
            server, severity, ("max_logical_replication_workers", "workers", subscriptions),
            ("max_worker_processes", "workers", subscriptions == 0 ? 0 : subscriptions + 1), (origins, "subscriptions", subscriptions)))
        {
            yield return lack;
        }
    }

    /// <summary>What a server needs to take the copy.</summary>
    public static IEnumerable<Obstacle> Target(ServerFacts target)
    {
        if (target.Is("standby"))
        {
            yield return Blocker("standby", "The target is a standby, and takes no writes.", "Name its primary in the URI.");
        }

        if (!target.Is("creates"))
        {
            yield return Blocker("create-right", $"User {target.User} may not create databases and roles on the target.",
                $"Run as a superuser: ALTER ROLE {target.User} CREATEDB CREATEROLE;");
        }
    }

    /// <summary>What the copy and the cutover mean for the source.</summary>
    public static async Task<List<Obstacle>> SourceAsync(
        NpgsqlConnection connection, ServerFacts source, string[] databases, CancellationToken cancellation)
    {
        List<Obstacle> found = [.. Source(source)];
        object names = databases;
        found.AddRange((await connection.TextsAsync(Prepared, cancellation)).Select(transaction => Warning(
            "prepared-transaction", $"The prepared transaction {transaction} holds up the start and the cutover while it exists.",
            "End it with COMMIT PREPARED or ROLLBACK PREPARED.")));
        found.AddRange((await connection.TextsAsync(OldTransactions, cancellation)).Select(pid => Warning(
            "open-transaction", $"Process {pid} of the source has written in a transaction for over a minute; the copy waits for its end.",
            $"Let it finish, or run: SELECT pg_terminate_backend({pid});")));
        var superusers = source.Is("superuser") ? [] : await connection.TextsAsync(Superusers, cancellation, names);
        found.AddRange(superusers.Select(user => Warning(
            "superuser-session", $"The superuser {user} is connected to the source, and user {source.User} cannot end its sessions.",
            "Stop its sessions before the cutover, or run the application as an ordinary role.")));
        found.AddRange((await connection.TextsAsync(Slots, cancellation, names)).Select(slot => Warning(
            "other-slot", $"The replication slot {slot} stays on the source, and gets no changes after the cutover.",
            "Point its consumer at the target after the cutover.")));
        return found;
    }

    private static IEnumerable<Obstacle> Source(ServerFacts source)
    {
        if (source.Is("standby"))
        {
            yield return Blocker("standby", "The source is a standby, where no publication can be made.", "Name its primary in the URI.");
        }

        if (!source.IsRedoubt)
        {
            yield return source["max_slot_wal_keep_size"] == "-1"
                ? Warning("wal-retention",
                    "The source keeps all WAL for the import's slots, so a long or stalled import can fill its disk.",
                    "Set max_slot_wal_keep_size on the source to what its disk can spare, or watch its free space.")
                : Warning("wal-retention",
                    $"The source keeps up to {source["max_slot_wal_keep_size"]} MB of WAL for the import, which fails beyond that.",
                    "Check that its disk has that space, and that it writes less during the copy.");
        }

        yield return Warning("schema-change",
            "A schema change that the target lacks refuses the cutover, a table that loses its key can no longer be updated, "
            + "and ALTER TABLE and TRUNCATE wait while their table is copied or compared.",
            "Pause schema migrations until the cutover, or run them on both servers.");
        yield return Warning("host-list",
            "The source refuses logins after the cutover, and libpq then tries no further host.",
            "Name the target first in a list of hosts, as in host=new,old.");
        if (source.Number("standbys") > 0)
        {
            yield return Warning("source-failover",
                "The source has standbys: a failover loses the slots of the copy, and Patroni drops slots that it does not know.",
                "Avoid switchovers until the cutover. Under Patroni, pause the cluster or list the slots under ignore_slots.");
        }

        if (!source.Is("passwords"))
        {
            yield return Warning("passwords", $"User {source.User} cannot read the source's password hashes, so roles arrive without them.",
                "Set the passwords on the target before the cutover.");
        }

        if (!source.Is("signals"))
        {
            yield return Warning("signal-right", $"User {source.User} cannot end other users' sessions, which the cutover must do.",
                $"Stop the clients before the cutover, or run as a superuser: GRANT pg_signal_backend TO {source.User};");
        }
    }

    private static IEnumerable<Obstacle> LowLimits(
        ServerFacts server, Severity severity, params (string Parameter, string Used, int More)[] needs) =>
        from need in needs
        let used = server.Number(need.Used)
        where need.More > 0 && server.Number(need.Parameter) < used + need.More
        select new Obstacle(
            severity, need.Parameter.Replace('_', '-'), null,
            $"The {server.Role} has {need.Parameter} = {server[need.Parameter]} with {used} in use, and needs room for "
            + $"{Plural.Of(need.More, "more", "more")}.",
            server.Set(need.Parameter, used + need.More));

    private static Obstacle Blocker(string code, string problem, string fix) => new(Severity.Blocker, code, null, problem, fix);

    private static Obstacle Warning(string code, string problem, string fix) => new(Severity.Warning, code, null, problem, fix);

    [GeneratedRegex(@"\*|\bredoubt_import", RegexOptions.IgnoreCase)]
    private static partial Regex MatchesImport();
}

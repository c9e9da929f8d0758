namespace Redoubt.CommandLine;

/// <summary>The first page of help. Both programs list their commands in these groups and words.</summary>
internal static class Overview
{
    private static readonly (string Heading, string Name, string Text)[] Commands =
    [
        .. Group(
            "Clusters",
            ("up", "Start a cluster, and create it if it does not exist"),
            ("down", "Stop a cluster, or delete it"),
            ("status", "Show whether a cluster works, and how to connect"),
            ("list", "List the clusters"),
            ("sleep", "Stop PostgreSQL until a client needs it"),
            ("wake", "Start a sleeping PostgreSQL"),
            ("upgrade", "Upgrade to a newer major version of PostgreSQL"),
            ("kind", "Run a database on Kubernetes in Docker"),
            ("psql", "Connect with psql"),
            ("uri", "Print the connection URI"),
            ("logs", "Print the logs"),
            ("load", "Draw the active sessions and the top queries"),
            ("console", "Serve a read-only web console")),
        .. Group(
            "Branch and undo",
            ("branch", "Manage writable copies that share their parent's pages"),
            ("history", "List committed transactions"),
            ("diff", "Show what differs between two points, or in a branch"),
            ("undo", "Reverse committed transactions"),
            ("recover", "Bring back tables, a schema or a database")),
        .. Group(
            "Back up and move data",
            ("snapshot", "Create, list, delete and restore snapshots"),
            ("archive", "Inspect and verify the backup"),
            ("restore", "Restore a point in time (PITR)"),
            ("stream", "Publish every change to Kafka (CDC)"),
            ("import", "Move a running PostgreSQL server into a cluster"),
            ("export", "Copy a cluster into another PostgreSQL server")),
        .. Group(
            "High availability",
            ("replica", "Add, list and remove read replicas"),
            ("switchover", "Make a replica the primary"),
            ("failover", "Kill the primary, and promote a replica"),
            ("promote", "Promote a standby cluster"),
            ("demote", "Switch roles with the peer cluster"),
            ("rejoin", "Make a former primary its peer's standby"),
            ("storage", "Replace a storage copy"),
            ("storage-pool", "Run storage that many clusters share"),
            ("restart-gateways", "Replace the gateways, one at a time"),
            ("drill", "Inject a fault")),
        .. Group(
            "Tools",
            ("verify", "Verify stored data and the redo engine"),
            ("bench", "Run a benchmark"),
            ("report", "Pack what a bug report needs"),
            ("bindir", "Print the directory of PostgreSQL's programs"),
            ("completion", "Print a shell completion script"),
            ("test", "Run the tests"),
            ("simulate", "Run the storage protocol's simulator"),
            ("pack", "Build a release's files; packaging/release.sh also publishes")),
    ];

    public static string Of(string program, string purpose, IEnumerable<string> commands, string example) => new HelpPage()
        .Paragraph($"{purpose}\nUsage: {program} COMMAND [options] | help [COMMAND] | version")
        .Sections([.. Commands.IntersectBy(commands, command => command.Name)])
        .Examples([$"{program} {example}"])
        .ToString();

    private static IEnumerable<(string, string, string)> Group(string heading, params (string Name, string Text)[] commands) =>
        commands.Select(command => (heading, command.Name, command.Text));
}

using Redoubt.Control.Load;

namespace Redoubt.CommandLine;

/// <summary>The commands that both programs have. Each program adds to a summary what holds only on its platform.</summary>
internal static class SharedVerbs
{
    private static readonly Dictionary<string, string> Summaries = new()
    {
        ["status"] = "Show whether a cluster works, how to connect, and the state of its parts.",
        ["list"] = "List the clusters, with their state.",
        ["sleep"] = "Stop PostgreSQL until a client of the gateway needs it. Idle sessions of the gateway stay open.",
        ["wake"] = "Start a sleeping PostgreSQL, and wait until it is ready. A client of the gateway wakes it too.",
        ["upgrade"] = "Upgrade a cluster to a newer major version of PostgreSQL. It is rehearsed first, while the cluster serves.",
        ["psql"] = "Connect to a cluster with psql.",
        ["logs"] = "Print the logs of a cluster's processes.",
        ["console"] = "Serve a read-only web console on loopback until Ctrl-C. The first line is its URL, with the token.",
        ["branch"] = "Manage branches: writable copies that share their parent's pages.",
        ["branch create"] = "Create a branch. It copies no data.",
        ["branch list"] = "List the branches.",
        ["branch reset"] = "Discard a branch's changes, and start it again from its parent. Its URI stays, and its script runs again.",
        ["branch delete"] = "Delete a branch and end its sessions. Its own branches stay.",
        ["branch detach"] = "Turn a branch into a cluster of its own. The branch is deleted when that cluster has all of its pages.",
        ["branch backup"] = "Turn a branch's backup on or off. What is archived stays.",
        ["history"] = "List committed transactions with their tables, rows, drops and truncations.",
        ["diff"] = "Show the rows and the schema that differ between two points, or in a branch.",
        ["undo"] = "Print or run the SQL that reverses committed transactions, newest first.",
        ["recover"] = "Bring back dropped or damaged tables, a dropped schema or a dropped database.",
        ["snapshot"] = "Manage snapshots. Storage takes them without involving PostgreSQL.",
        ["snapshot create"] = "Take a snapshot of everything committed so far.",
        ["snapshot list"] = "List the snapshots.",
        ["snapshot delete"] = "Delete a snapshot and free its space.",
        ["snapshot restore"] = "Create a cluster from a snapshot. It is usable at once, and pages are copied in the background.",
        ["restore"] = "Restore a point in time (PITR), as a new cluster or in place.",
        ["stream"] = "Manage change streams, which publish every committed change once (change data capture).",
        ["stream list"] = "List the streams.",
        ["stream status"] = "Show a stream's state, position, lag and tables.",
        ["stream snapshot"] = "Publish the rows of a stream's tables again, after a truncate event, as for a consumer that has come late.",
        ["import"] = "Move a running PostgreSQL server into a cluster, with a short pause.",
        ["import check"] = "List every obstacle to an import, with its fix.",
        ["import start"] = "Copy a running server into an empty cluster, which is created if it does not exist, and follow its changes.",
        ["import status"] = "Show the phase, progress, lag and time left of the import or export.",
        ["import verify"] = "Compare every row while the source takes writes, and name those that differ.",
        ["import cutover"] = "Wait until the copy has caught up, verify it, and lock the source's writers out.",
        ["import rollback"] = "After cutover --reverse, cut over back to the old server, with all that was written since.",
        ["import cancel"] = "End the import or export, and remove its slots and publications.",
        ["export"] = "Copy the cluster into another PostgreSQL server, which then follows its changes.",
        ["switchover"] = "Shut the primary down cleanly, and promote a replica at the same address.",
        ["promote"] = "Promote a standby cluster, which follows another cluster's archive, after it has replayed all of it.",
        ["demote"] = "Hand the primary's role to the peer cluster without losing a commit, and become its standby.",
        ["rejoin"] = "Make a cluster whose peer was promoted its standby. A snapshot keeps the commits that never arrived there.",
        ["load"] = LoadHelp.Summary,
    };

    /// <summary>The summary of a command such as <c>branch create</c>.</summary>
    public static string Summary(string command) => Summaries[command];
}

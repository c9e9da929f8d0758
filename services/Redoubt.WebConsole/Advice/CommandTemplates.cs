using Redoubt.WebConsole.Model;

namespace Redoubt.WebConsole.Advice;

/// <summary>
/// The commands that the page shows, by name, as unquoted words. The page fills in each <c>{placeholder}</c> and quotes the words. A
/// placeholder without a value is left out, and with it the option before it. A <c>{--flag}</c> is there if it has a value.
/// </summary>
internal static class CommandTemplates
{
    private const string LoadOptions = "--since {since} --until {until} --by {by} --branch {branch} --instance {instance}";
    private const string HistoryOptions = "--table {table} --min-rows {rows} --since {since} --until {until}";
    private const string UndoOptions = "{xid} {--apply} {--changed-columns} {--skip-conflicts}";

    public static Dictionary<string, string[]> Of(CommandStyle style)
    {
        Dictionary<string, string[]> all = [];

        // On Kubernetes NAME is the cluster's. A command without a local or a Kubernetes form does not exist there.
        void Add(string name, string? local, string? kubernetes, bool isPlaced = true)
        {
            if ((style.IsKubernetes ? kubernetes : local)?.Split(' ') is { } words)
            {
                all[name] =
                [
                    .. words[0] == "kubectl" ? [] : style.Program.Split(' '),
                    .. words.Select(word => word == "NAME" ? style.Cluster : word),
                    .. isPlaced || style.IsKubernetes ? style.Place : [],
                ];
            }
        }

        Add("console", "console", "console NAME");
        Add("status", "status", "status NAME");
        Add("start", "up --detach", null);
        Add("psql", "psql", "psql NAME");
        Add("logs", "logs {subject} --tail 50", "logs NAME");
        Add("storageLogs", "logs {subject} --tail 50", "logs NAME --storage");
        Add("startProcess", "drill start {subject}", null);
        Add("addReplica", "replica add", "kubectl scale databasecluster NAME --replicas 1");
        Add("switchover", "switchover --to {subject}", "switchover NAME --to {subject}");
        Add("load", $"load {LoadOptions}", $"load NAME {LoadOptions}");
        Add("createBranch", "branch create {subject} --at {at}", "branch create {subject} --at {at} --cluster NAME");
        Add("branchPsql", "psql --branch {subject}", "psql NAME --branch {subject}");
        Add("diffBranch", "diff --branch {subject}", "diff NAME --branch {subject}");
        Add("resetBranch", "branch reset {subject}", "branch reset {subject}");
        Add("deleteBranch", "branch delete {subject}", "branch delete {subject}");
        Add("createStream", "stream create orders --to kafka://localhost:9092/shop --tables orders", "kubectl explain changestream.spec");
        Add("streamStatus", "stream status {subject}", "stream status {subject}");
        Add("archive", "up --archive s3://BUCKET/PREFIX --detach", "kubectl edit databasecluster NAME");
        Add("archiveStatus", "archive status", "status NAME");
        Add("keepHistory", "up --history 24h --detach", "kubectl edit databasecluster NAME");
        Add("restore", "restore --from {url} --archive-key {key} --to-time {time} --as rescued --detach",
            "restore NAME --branch {branch} --to-time {time} --as rescued", isPlaced: false);
        Add("snapshot", "snapshot create", "snapshot NAME");
        Add("restoreSnapshot", "snapshot restore {subject} --as trial --detach", "restore NAME --snapshot {subject} --as trial");
        Add("history", $"history {HistoryOptions}", $"history NAME {HistoryOptions}");
        Add("diff", "diff --from {from} --to {to} --database {database}", "diff NAME --from {from} --to {to} --database {database}");
        Add("undo", $"undo {UndoOptions}", $"undo NAME {UndoOptions}");
        Add("recover", "recover table {table} --before {xid} --as {copy}", "recover NAME table {table} --before {xid} --as {copy}");
        return all;
    }
}

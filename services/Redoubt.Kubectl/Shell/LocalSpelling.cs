namespace Redoubt.Kubectl.Shell;

/// <summary>Handles commands of the local <c>redoubt</c> tool that the plugin spells differently, or leaves to kubectl.</summary>
internal static class LocalSpelling
{
    public static string[] Translate(string[] line)
    {
        if (line is not ["branch", "update", .. var rest])
        {
            return line;
        }

        rest = [.. rest.SelectMany(word => word.StartsWith("--backup=", StringComparison.Ordinal) ? word.Split('=', 2) : [word])];
        string[] before = [.. rest.TakeWhile(word => word != "--backup")];
        return rest[before.Length..] switch
        {
            [_, "on", .. var after] => ["branch", "backup", .. before, .. after],
            [_, "off", .. var after] => ["branch", "backup", .. before, "--off", .. after],
            _ => line,
        };
    }

    /// <summary>Says what to do in place of a command that only the local tool has. Null for any other command.</summary>
    public static string? Advice(string command)
    {
        string? instead = command switch
        {
            "up" => "kubectl apply creates a DatabaseCluster",
            "down" => "kubectl delete dbc deletes a cluster",
            "replica" => "status lists the replicas, and kubectl scale dbc sets their number",
            "archive" => "status shows the archive",
            "uri" => "the Secret NAME-app has the URI",
            "failover" => "switchover promotes a replica",
            "branch update" => "kubectl edit dbb changes a branch",
            "stream create" or "stream update" => "kubectl apply creates and changes a ChangeStream",
            "stream delete" => "kubectl delete dbstream deletes a stream",
            _ => null,
        };
        return instead is null ? null : $"There is no command {command} on Kubernetes, where {instead}";
    }
}

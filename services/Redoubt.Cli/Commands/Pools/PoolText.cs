using Redoubt.Cli.Inspect;
using Redoubt.CommandLine;
using Redoubt.Local.Pools;

namespace Redoubt.Cli.Commands.Pools;

/// <summary>A pool's status as text.</summary>
internal static class PoolText
{
    public static void Print(PoolStatus status)
    {
        Console.WriteLine($"{status.Name}: {status.Phase}");
        var copies = status.Tenants.ToLookup(tenant => tenant.Node);
        Print(["node", "zone", "state", "pid", "copies", "used"], status.Processes.Select(node => (string?[])
        [
            node.Name, node.Zone, State(node.State, node.Message),
            .. node.Pid is null ? new string?[3]
                : [$"{node.Pid}", $"{copies[node.Name].Count()}", ListedCluster.Size(copies[node.Name].Sum(copy => copy.UsedBytes))],
        ]));
        Print(["cluster", "volume", "state", "nodes", "largest copy", "quota"], status.Tenants.GroupBy(one => one.Volume).Select(Row));
    }

    private static string?[] Row(IGrouping<string, PoolStatus.Tenant> copies) =>
    [
        copies.Last().Cluster, copies.Key,
        string.Join(", ", copies.Select(copy => State(copy.Parked ? "parked" : copy.State, copy.Message)).Distinct()),
        string.Join(", ", copies.Select(copy => copy.Node)), ListedCluster.Size(copies.Max(copy => copy.UsedBytes)),
        copies.Max(copy => copy.QuotaBytes) is { } quota ? ListedCluster.Size(quota) : null,
    ];

    private static string State(string state, string? message) => message is null ? state : $"{state}: {message}";

    private static void Print(string[] columns, IEnumerable<string?[]> rows)
    {
        if (rows.Select(row => Array.ConvertAll(row, cell => cell ?? "-")).ToList() is [_, ..] filled)
        {
            Console.WriteLine($"\n{Table.Format(columns, filled)}");
        }
    }
}

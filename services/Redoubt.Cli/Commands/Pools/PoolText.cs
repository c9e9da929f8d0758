using Redoubt.Cli.Inspect;
using Redoubt.Local.Pools;
using Spectre.Console;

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
                : [$"{node.Pid}", $"{copies[node.Name].Count()}", ListCommand.Size(copies[node.Name].Sum(copy => copy.UsedBytes))],
        ]));
        Print(["cluster", "volume", "state", "nodes", "largest copy", "quota"], status.Tenants.GroupBy(one => one.Volume).Select(Row));
    }

    private static string?[] Row(IGrouping<string, PoolStatus.Tenant> copies) =>
    [
        copies.Last().Cluster, copies.Key,
        string.Join(", ", copies.Select(copy => State(copy.Parked ? "parked" : copy.State, copy.Message)).Distinct()),
        string.Join(", ", copies.Select(copy => copy.Node)), ListCommand.Size(copies.Max(copy => copy.UsedBytes)),
        copies.Max(copy => copy.QuotaBytes) is { } quota ? ListCommand.Size(quota) : null,
    ];

    private static string State(string state, string? message) => message is null ? state : $"{state}: {message}";

    private static void Print(string[] columns, IEnumerable<string?[]> rows)
    {
        var table = new Table().RoundedBorder().AddColumns(columns);
        rows.ToList().ForEach(row => table.AddRow([.. row.Select(cell => Markup.Escape(cell ?? "-"))]));
        if (table.Rows.Count > 0)
        {
            AnsiConsole.Write(table);
        }
    }
}

using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Redoubt.Cli.Commands;
using Redoubt.CommandLine;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Spectre.Console;

namespace Redoubt.Cli.Inspect;

/// <summary><c>./redoubt list</c>.</summary>
internal static class ListCommand
{
    public static Command Create()
    {
        var output = ClusterOptions.Output();
        var command = new Command(
            "list",
            $"{SharedVerbs.Summary("list")} Those that --dir has put elsewhere are left out.\n\nExample: ./redoubt list -o json")
        {
            output,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var clusters = await Task.WhenAll(ClusterPaths.InHome().Select(paths => ListedCluster.ReadAsync(paths, cancellation)));
            if (parsed.GetValue(output) == "json")
            {
                Console.WriteLine(JsonSerializer.Serialize(clusters, ClusterSpec.Json));
            }
            else if (clusters.Length == 0)
            {
                Console.WriteLine($"There is no cluster in {RepositoryLayout.Home}; make one with ./redoubt up");
            }
            else
            {
                Print(clusters);
            }
        });
        return command;
    }

    private static void Print(ListedCluster[] clusters)
    {
        var table = new Table().RoundedBorder();
        table.AddColumns(new TableColumn("cluster").NoWrap(), new("state"), new("port"), new TableColumn("size").RightAligned().NoWrap());
        bool hasBranches = clusters.Any(cluster => cluster.Branches is not null);
        table.AddColumns(hasBranches ? [new TableColumn("branches").RightAligned()] : Array.Empty<TableColumn>());
        foreach (var cluster in clusters)
        {
            string[] cells =
            [
                Markup.Escape(cluster.Name),
                Markup.Escape(cluster.Message is { } message ? $"{cluster.State}: {CommandName.AsTyped(message)}" : cluster.State),
                cluster.Port?.ToString(CultureInfo.InvariantCulture) ?? "-",
                cluster.Bytes is { } bytes ? Size(bytes) : "-",
            ];
            table.AddRow(hasBranches ? [.. cells, $"{cluster.Branches ?? 0}"] : cells);
        }

        AnsiConsole.Write(table);
    }

    public static string Size(long bytes) => bytes >= 1 << 30
        ? string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1 << 30):0.0} GiB")
        : string.Create(CultureInfo.InvariantCulture, $"{Math.Ceiling(bytes / (double)(1 << 20))} MiB");
}

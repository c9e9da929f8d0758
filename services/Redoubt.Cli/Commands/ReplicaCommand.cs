using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Redoubt.Cli.Local;
using Redoubt.Wal;
using Spectre.Console;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt replica</c>: read-only PostgreSQLs on the same storage.</summary>
internal static class ReplicaCommand
{
    public static Command Create() => new("replica", "Adds, removes and lists replicas, which answer reads.\n\nExample: ./redoubt replica add")
    {
        Add(),
        Remove(),
        List(),
    };

    private static Command Add()
    {
        var name = ClusterOptions.Name();
        var dir = ClusterOptions.Dir();
        var asOf = new Option<string?>("--as-of") { Description = "Show this moment of the past and stay there: an LSN, that of any snapshot too, or a time such as 2026-01-31T12:00:00Z." };
        var command = new Command("add", "Starts one more replica and returns when it answers. Nothing is copied.\n\nExample: ./redoubt replica add") { asOf, name, dir };
        command.SetAction(async (parsed, cancellation) =>
        {
            var request = new ControlRequest("replica add", parsed.GetValue(asOf) is { } moment ? ReadMoment(moment) : null);
            Console.WriteLine((await ControlClient.AskAsync(ClusterOptions.Paths(parsed, name, dir), request, cancellation)).Done);
            return 0;
        });
        return command;
    }

    /// <returns>The moment, so that it means the same whenever the replica starts.</returns>
    private static string ReadMoment(string text) =>
        Lsn.TryParse(text, out var lsn) ? lsn.ToString()
        : PastTime.Parse("--as-of", text, DateTimeOffset.UtcNow).UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFF'Z'", CultureInfo.InvariantCulture);

    private static Command Remove()
    {
        var name = ClusterOptions.Name();
        var dir = ClusterOptions.Dir();
        var which = new Argument<string>("NAME") { Description = "Such as replica-0." };
        var command = new Command("remove", "Stops a replica and deletes its files.\n\nExample: ./redoubt replica remove replica-0") { which, name, dir };
        command.SetAction(async (parsed, cancellation) =>
        {
            var request = new ControlRequest("replica remove", parsed.GetValue(which));
            Console.WriteLine((await ControlClient.AskAsync(ClusterOptions.Paths(parsed, name, dir), request, cancellation)).Done);
            return 0;
        });
        return command;
    }

    private static Command List()
    {
        var name = ClusterOptions.Name();
        var dir = ClusterOptions.Dir();
        var output = ClusterOptions.Output();
        var command = new Command("list", "Shows the replicas and how far they are behind.\n\nExample: ./redoubt replica list") { name, dir, output };
        command.SetAction(async (parsed, cancellation) =>
        {
            var status = await ControlClient.StatusAsync(ClusterOptions.Paths(parsed, name, dir), cancellation);
            var replicas = status.Processes.Where(p => p.Role == "replica").ToList();
            if (parsed.GetValue(output) == "json")
            {
                Console.WriteLine(JsonSerializer.Serialize(replicas, ClusterSpec.Json));
                return 0;
            }

            var table = new Table().RoundedBorder();
            table.AddColumns("replica", "state", "replayed", "behind", "URI");
            foreach (var replica in replicas)
            {
                table.AddRow(
                    replica.Name, Markup.Escape(replica.Message is { } message ? $"{replica.State}: {message}" : replica.State), replica.ReplayLsn ?? "-",
                    replica.AsOf is { } moment ? $"stays at {moment}" : replica.LagMs is { } ms ? $"{ms:0.0} ms, {replica.LagBytes} bytes" : "-", Markup.Escape(replica.Uri ?? ""));
            }

            AnsiConsole.Write(table);
            return 0;
        });
        return command;
    }
}

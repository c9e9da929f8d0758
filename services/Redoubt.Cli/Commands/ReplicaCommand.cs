using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Snapshots;
using Redoubt.Wal;
using Spectre.Console;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt replica</c>: read-only PostgreSQLs on the same storage.</summary>
internal static class ReplicaCommand
{
    public static Command Create() => new("replica", "Manage read replicas.\n\nExample: ./redoubt replica add")
    {
        Add(),
        Remove(),
        List(),
    };

    private static Command Add()
    {
        var name = ClusterOptions.Name();
        var dir = ClusterOptions.Dir();
        var asOf = new Option<string?>("--as-of") { Description = "Start a point-in-time replica at a snapshot's name, an LSN, or a time such as '10 seconds ago' or '2026-01-31 12:00 CET' (UTC without a zone)." };
        var command = new Command("add", "Start a replica and wait until it answers queries. No data is copied.\n\nExample: ./redoubt replica add") { asOf, name, dir };
        command.SetAction(async (parsed, cancellation) =>
        {
            var paths = ClusterOptions.Paths(parsed, name, dir);
            var request = new ControlRequest("replica add", parsed.GetValue(asOf) is { } moment ? await ReadMomentAsync(moment, paths, cancellation) : null);
            Console.WriteLine((await ControlClient.AskAsync(paths, request, cancellation)).Done);
            return 0;
        });
        return command;
    }

    /// <returns>The moment, so that it means the same whenever the replica starts.</returns>
    private static async Task<string> ReadMomentAsync(string text, ClusterPaths paths, CancellationToken cancellation)
    {
        var now = DateTimeOffset.UtcNow;
        if (Lsn.TryParse(text, out var lsn))
        {
            return lsn.ToString();
        }

        // A snapshot may be called yesterday or 2026-03-01, so it is looked for first.
        bool mayBeName = text.All(c => c == '-' || char.IsAsciiDigit(c) || char.IsAsciiLetterLower(c));
        if (mayBeName && File.Exists(paths.Spec))
        {
            using var client = await SnapshotClient.OpenAsync(paths, cancellation);
            if ((await client.ListAsync(cancellation)).FirstOrDefault(s => s.Name == text) is { } snapshot)
            {
                Console.WriteLine($"--as-of {text} is the snapshot at {new Lsn(snapshot.Lsn)}");
                return new Lsn(snapshot.Lsn).ToString();
            }
        }

        try
        {
            return PastTime.Parse("--as-of", text, now).UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFF'Z'", CultureInfo.InvariantCulture);
        }
        catch (CliException e) when (mayBeName)
        {
            throw new CliException($"{e.Message.TrimEnd('.')}, or a name that ./redoubt snapshot list shows.", e.ExitCode);
        }
    }

    private static Command Remove()
    {
        var name = ClusterOptions.Name();
        var dir = ClusterOptions.Dir();
        var which = new Argument<string>("NAME") { Description = "Replica name, such as replica-0." };
        var command = new Command("remove", "Let a replica's transactions finish for up to 30 s, then stop it and delete its files.\n\nExample: ./redoubt replica remove replica-0") { which, name, dir };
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
        var command = new Command("list", "List the replicas with their lag.\n\nExample: ./redoubt replica list") { name, dir, output };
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
                    replica.AsOf is { } moment ? $"stays at {moment}" : replica.LagMs is { } ms ? $"{ms:0.0} ms, {replica.LagBytes} bytes" : "-",
                    Markup.Escape(replica.Uri is { } uri ? LocalDatabase.InDatabase(uri, null, status.Endpoints?.PassFile) : ""));
            }

            AnsiConsole.Write(table);
            return 0;
        });
        return command;
    }
}

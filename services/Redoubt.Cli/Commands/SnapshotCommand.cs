using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Redoubt.CommandLine;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Snapshots;
using Redoubt.Protocol.V1;
using Redoubt.Wal;
using Spectre.Console;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt snapshot</c>.</summary>
internal static class SnapshotCommand
{
    public static Command Create() => new(
        "snapshot", $"{SharedVerbs.Summary("snapshot")}\n\nExample: ./redoubt snapshot create before-upgrade")
    {
        Make(), List(), Delete(), SnapshotRestoreCommand.Create(),
    };

    /// <summary>A snapshot as JSON says it.</summary>
    /// <param name="Copies">Copies that can serve it, of the group that has fewest; null: they were not counted.</param>
    /// <param name="NeededBy">What reads it; null: nothing in particular.</param>
    /// <param name="Milliseconds">How long storage took to make it; null: it was there.</param>
    private sealed record Shown(string Name, string Id, string Lsn, string Created, uint? Copies, string? NeededBy, double? Milliseconds = null)
    {
        /// <summary>Major version of a snapshot from before a major upgrade or a rollback; null: it is of the present volume.</summary>
        public int? Postgres { get; init; }

        /// <summary>True when some of its pages are on no copy; null otherwise.</summary>
        public bool? Lost { get; init; }
    }

    private static Command Make()
    {
        var (name, dir, output) = (ClusterOptions.Name(), ClusterOptions.Dir(), ClusterOptions.Output());
        var snapshot = new Argument<string?>("NAME") { Description = "Snapshot name, of lower-case letters, digits and '-' (default: the current time).", Arity = ArgumentArity.ZeroOrOne };
        var command = new Command("create", $"{SharedVerbs.Summary("snapshot create")}\n\nExample: ./redoubt snapshot create before-upgrade") { snapshot, name, dir, output };
        command.SetAction(async (parsed, cancellation) =>
        {
            string wanted = parsed.GetValue(snapshot) ?? DateTime.UtcNow.ToString("'snapshot-'yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);
            var paths = ClusterOptions.Paths(parsed, name, dir);
            if (Kept(paths).Any(kept => kept.Name == wanted))
            {
                throw new CliException($"There is a snapshot {wanted} of an earlier volume; choose another name, or delete that one.");
            }

            using var client = await SnapshotClient.OpenAsync(paths, cancellation);
            var made = await client.CreateAsync(wanted, "", "", cancellation);
            var shown = Show(made) with { Milliseconds = Math.Round(made.MakingUs / 1000.0, 1) };
            Print(parsed.GetValue(output)!, shown, () => Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture, $"{shown.Name}: everything up to {shown.Lsn}, pinned on {shown.Copies} {(shown.Copies == 1 ? "copy" : "copies")} in {shown.Milliseconds:0} ms")));
            return 0;
        });
        return command;
    }

    private static Command List()
    {
        var (name, dir, output) = (ClusterOptions.Name(), ClusterOptions.Dir(), ClusterOptions.Output());
        var command = new Command("list", $"{SharedVerbs.Summary("snapshot list")}\n\nExample: ./redoubt snapshot list -o json") { name, dir, output };
        command.SetAction(async (parsed, cancellation) =>
        {
            var paths = ClusterOptions.Paths(parsed, name, dir);
            using var client = await SnapshotClient.OpenAsync(paths, cancellation);
            var counts = await KeptCount.AskAsync(paths, cancellation);
            var incomplete = (await ControlClient.StatusAsync(paths, cancellation)).Incomplete ?? [];
            List<Shown> all =
            [
                .. Kept(paths)
                    .Select(s => counts.FirstOrDefault(c => c.Name == s.Name) is { } now ? Counted(s, now.Copies, now.IsLost) : s),
                .. (await client.ListAsync(cancellation)).Select(Show)
                    .Select(s => incomplete.FirstOrDefault(h => h.Id == s.Id) is { } now ? Counted(s, now.Holders, now.Lost) : s),
            ];
            Print(parsed.GetValue(output)!, new { Snapshots = all }, () =>
            {
                var table = new Table().RoundedBorder();
                table.AddColumns("snapshot", "LSN", "made (UTC)", "copies", "needed by");
                all.ForEach(s => table.AddRow(Markup.Escape(s.Name + (s.Postgres is { } major ? $" (PostgreSQL {major})" : "")), s.Lsn, s.Created, s.Lost is true ? "lost" : s.Copies?.ToString(CultureInfo.InvariantCulture) ?? "unknown", Markup.Escape(s.NeededBy ?? "")));
                AnsiConsole.Write(table);
            });
            return 0;
        });
        return command;
    }

    private static Command Delete()
    {
        var (name, dir, output) = (ClusterOptions.Name(), ClusterOptions.Dir(), ClusterOptions.Output());
        var snapshot = new Argument<string>("NAME") { Description = "Snapshot name." };
        var force = new Option<bool>("--force")
        {
            Description =
                "For a snapshot from before an upgrade or a rollback: give up WAL that the archive lacks, and do not wait for storage.",
        };
        var command = new Command("delete", $"{SharedVerbs.Summary("snapshot delete")}\n\nExample: ./redoubt snapshot delete before-upgrade") { snapshot, name, dir, force, output };
        command.SetAction(async (parsed, cancellation) =>
        {
            var paths = ClusterOptions.Paths(parsed, name, dir, destructive: true);
            if (Kept(paths).FirstOrDefault(s => s.Name == parsed.GetValue(snapshot)) is { } kept)
            {
                var answer = await ControlClient.AskAsync(paths, new ControlRequest("kept delete", kept.Name) { Force = parsed.GetValue(force) }, cancellation);
                Print(parsed.GetValue(output)!, new { Deleted = new[] { kept with { Copies = 0 } } }, () => Console.WriteLine($"{kept.Name} is deleted. {answer.Done}"));
                return 0;
            }

            using var client = await SnapshotClient.OpenAsync(paths, cancellation);
            var gone = (await client.DeleteAsync(parsed.GetValue(snapshot)!, cancellation)).Snapshots.Select(Show).ToList();
            Print(parsed.GetValue(output)!, new { Deleted = gone }, () => gone.ForEach(s => Console.WriteLine($"{s.Name} of {s.Lsn} is deleted")));
            return 0;
        });
        return command;
    }

    private static IEnumerable<Shown> Kept(ClusterPaths paths) => ClusterSpec.Load(paths.Spec) is { Kept: { } volumes } spec
        ? volumes.SelectMany(volume => volume.Snapshots.Select(kept => Show(kept.ToSnapshot()) with
        {
            Postgres = volume.Postgres,
            Copies = null,
            NeededBy = spec.Rollback?.Snapshot == kept.Name ? "upgrade --rollback" : null,
        }))
        : [];

    private static Shown Counted(Shown snapshot, int copies, bool isLost) =>
        snapshot with { Copies = (uint)copies, Lost = isLost ? true : null };

    private static Shown Show(Snapshot snapshot) => new(
        snapshot.Name,
        snapshot.Id,
        new Lsn(snapshot.Lsn).ToString(),
        DateTimeOffset.FromUnixTimeMilliseconds(snapshot.CreatedUnixMs).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture),
        snapshot.Copies,
        snapshot.NeededBy.Length > 0 ? snapshot.NeededBy : null);

    private static void Print<T>(string output, T document, Action table)
    {
        if (output == "json")
        {
            Console.WriteLine(JsonSerializer.Serialize(document, ClusterSpec.Json));
        }
        else
        {
            table();
        }
    }
}

using System.CommandLine;
using System.Globalization;
using Redoubt.CommandLine;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt replica</c>: read-only PostgreSQLs on the same storage.</summary>
internal static class ReplicaCommand
{
    public static Command Create() => new Verb("replica", "Manage read replicas.", "add", Add(), Remove(), List());

    private static Command Add()
    {
        var asOf = new Option<string?>("--as-of") { Description = "Start a point-in-time replica at a snapshot's name, an LSN, or a time such as '10 seconds ago' or '2026-01-31 12:00 CET' (UTC without a zone)." };
        return new Verb("add", "Start a replica and wait until it answers queries. No data is copied.", "", asOf).Runs<LocalCall>(async call =>
        {
            var paths = call.Paths();
            var request = new ControlRequest.AddReplica(call.Value(asOf) is { } moment ? await ReadMomentAsync(moment, paths, call.Cancellation) : null);
            await ControlClient.RunAsync(paths, request, call.Cancellation);
        });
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
        var which = new Argument<string>("NAME") { Description = "Replica name, such as replica-0." };
        return new Verb("remove", "Let a replica's transactions finish for up to 30 s, then stop it and delete its files.", "replica-0", which)
            .Runs<LocalCall>(call => call.RequestAsync(new ControlRequest.RemoveReplica(call.Value(which)!)));
    }

    private static Command List() => new Verb("list", "List the replicas with their lag.", "", SharedOptions.Output()).Runs<LocalCall>(async call =>
    {
        var status = await ControlClient.StatusAsync(call.Paths(), call.Cancellation);
        var replicas = status.Processes.Where(p => p.Role == "replica").ToList();
        call.Print(new Report(replicas, Table.Format(["replica", "state", "replayed", "behind", "URI"], replicas.Select(replica => new[]
        {
            replica.Name, replica.Message is { } message ? $"{replica.State}: {message}" : replica.State, replica.ReplayLsn ?? "-",
            replica.AsOf is { } moment ? $"stays at {moment}" : replica.LagMs is { } ms ? $"{ms:0.0} ms, {replica.LagBytes} bytes" : "-",
            replica.Uri is { } uri ? LocalDatabase.InDatabase(uri, null, status.Endpoints?.PassFile) : "",
        }))));
    });
}

using System.Globalization;
using Redoubt.CommandLine;
using Redoubt.Control.Imports;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Local.Imports;
using Redoubt.Local.Requests;
using Redoubt.Local.Toolchain;
using Spectre.Console;

namespace Redoubt.Cli.Commands;

/// <summary>Reads and prints the status of a local cluster.</summary>
internal static class StatusPage
{
    /// <summary>Every refresh costs all processes CPU time, of which a sleeping cluster should take none.</summary>
    private const int SleepingRefreshMs = 15_000;

    /// <summary>Shows the status until cancelled: live on a terminal, a line at every change elsewhere.</summary>
    public static async Task FollowAsync(Func<Task<ClusterStatus>> read, CancellationToken cancellation)
    {
        if (AnsiConsole.Profile.Capabilities.Interactive)
        {
            await AnsiConsole.Live(Page(await read())).StartAsync(async live =>
            {
                for (ClusterStatus? shown = null; ;)
                {
                    await Task.Delay(shown?.Phase == ClusterPhases.Sleeping ? SleepingRefreshMs : 1000, cancellation);
                    live.UpdateTarget(Page(shown = await read()));
                }
            });
        }

        string? last = null;
        while (true)
        {
            var status = await read();
            string line = $"{status.Phase}{(status.Message is { } message ? $": {message}" : "")}" + string.Concat(StoppedStreams(status).Select(s => $"\n{s}"));
            if (line != last)
            {
                Console.WriteLine(last = line);
            }

            await Task.Delay(status.Phase == ClusterPhases.Sleeping ? SleepingRefreshMs : 500, cancellation);
        }
    }

    private static IEnumerable<string> StoppedStreams(ClusterStatus status) =>
        (status.Streams ?? []).Where(s => s.State == Control.Streams.StreamStates.Stopped).Select(s => $"Stream {s.Name} is {s.Summary}");

    /// <summary>Also of a cluster that is stopped.</summary>
    public static async Task<ClusterStatus> ReadAsync(ClusterPaths paths, CancellationToken cancellation)
    {
        if (InPlaceRecord.Unfinished(paths) is not { } restore)
        {
            return await ReadFolderAsync(paths, cancellation);
        }

        var status = await ReadFolderAsync(File.Exists(paths.Spec) ? paths : InPlaceRecord.Prepared(paths), cancellation);
        return status with { Message = status.Message is { } other ? $"{other}. {restore.Describe(paths)}" : restore.Describe(paths) };
    }

    private static async Task<ClusterStatus> ReadFolderAsync(ClusterPaths paths, CancellationToken cancellation)
    {
        if (await ControlClient.TryStatusAsync(paths, cancellation) is { } status)
        {
            return status;
        }

        var spec = paths.RequireSpec();
        await StoredFormats.RequireKnownAsync(spec, paths, cancellation);
        return new ClusterStatus
        {
            Name = spec.Name, Phase = ClusterPhases.Stopped, Postgres = spec.Postgres, Copies = spec.Copies, WriteQuorum = spec.WriteQuorum, ReadQuorum = spec.ReadQuorum, Groups = spec.Groups,
            Streams = new StreamFolder(paths).DescribeAll(spec.Name) is [_, ..] streams ? streams : null,
            Import = await ImportClient.ReadAsync(paths, cancellation),
            Upgrade = UpgradeStatus.Of(spec),
        };
    }

    public static void Print(Call call, ClusterStatus status, ClusterPaths paths)
    {
        if (call.IsJson)
        {
            call.Print(new Report(status));
            return;
        }

        Console.WriteLine(string.Join('\n', StatusText.Summary(status)));
        if (status.Processes.Count > 0)
        {
            AnsiConsole.Write(StatusText.Table(status, isWide: call.Last("--output") == "wide"));
        }

        ClusterStart.PrintWarnings(status, Console.Out);
        if (status.Reads is { } reads)
        {
            Console.WriteLine($"{reads.Summary()}.");
        }

        if (status.Pooling is { } pooling)
        {
            Console.WriteLine($"{pooling.Summary()}.");
            foreach (string[][] rows in pooling.Tables())
            {
                Console.WriteLine($"\n{CommandLine.Table.Format(rows[0], rows[1..])}");
            }
        }

        if (status.Import is { } import && (!import.IsSettled || import.Warnings is not null))
        {
            Console.WriteLine(string.Join('\n', [$"The {import.Title()} is in the phase {import.Progress()}", .. import.WarningLines()]));
        }

        foreach (string line in status.Upgrade is { } upgrade ? Lines(upgrade, paths.Options(status.Name)) : [])
        {
            Console.WriteLine(line);
        }

        if (status.Streams is { } streams)
        {
            Array.ForEach(Streams.StreamText.List(streams), Console.WriteLine);
        }
    }

    private static IEnumerable<string> Lines(UpgradeStatus upgrade, string options)
    {
        if (upgrade.To is { } major)
        {
            yield return $"The upgrade to PostgreSQL {major} is in the phase {upgrade.Phase}{(upgrade.Stage is { } stage ? $" ({stage})" : "")}.";
        }

        if (upgrade.Rollback is { } point)
        {
            yield return string.Create(CultureInfo.InvariantCulture, $"./redoubt upgrade --rollback {options} returns to PostgreSQL {point.Postgres} ")
                + string.Create(CultureInfo.InvariantCulture, $"as of {point.Time.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC ({point.Snapshot}).");
        }

        if (upgrade.KeptSnapshots.Count > 0)
        {
            yield return $"Earlier volumes stay on disk until ./redoubt snapshot delete {options} has removed: {string.Join(", ", upgrade.KeptSnapshots)}.";
        }
    }

    private static Rows Page(ClusterStatus status) =>
        new(new Text(CommandName.AsTyped(string.Join('\n', StatusText.Summary(status)))), StatusText.Table(status, isWide: false));
}

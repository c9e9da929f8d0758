using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Redoubt.Archive;
using Redoubt.Archive.Lineage;
using Redoubt.Local;
using Redoubt.Local.Archives;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Wal;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt promote</c>.</summary>
internal static class PromoteCommand
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan SayEvery = TimeSpan.FromSeconds(5);

    public static Command Create()
    {
        var (name, dir) = (ClusterOptions.Name(), ClusterOptions.Dir());
        var force = new Option<bool>("--force") { Description = "Promote with the WAL replayed so far, even if the archive is unreadable or its cluster was restored in place." };
        var command = new Command("promote", "Promote a standby cluster (restore --follow) after it has replayed the whole archive.\n\nExample: ./redoubt promote --name elsewhere") { name, dir, force };
        command.SetAction(async (parsed, cancellation) =>
        {
            var paths = ClusterOptions.Paths(parsed, name, dir);
            var status = await ControlClient.StatusAsync(paths, cancellation);
            if (ClusterSpec.Load(paths.Spec)!.Follows is { } followed && !parsed.GetValue(force))
            {
                await CompleteAsync(followed, paths, status.Name, cancellation);
            }

            Console.WriteLine((await ControlClient.AskAsync(paths, new ControlRequest("promote"), cancellation)).Done);
            ClusterStart.PrintWarnings(await ControlClient.StatusAsync(paths, cancellation), Console.Error);
            return 0;
        });
        return command;
    }

    /// <summary>Waits until all is here that is archived now.</summary>
    private static async Task CompleteAsync(FollowedArchive followed, ClusterPaths paths, string name, CancellationToken cancellation)
    {
        RestorePoint end;
        Successor? successor;
        try
        {
            using var archive = await ArchiveLocator.OpenAsync(followed.Url, followed.KeyFile, followed.Volume, cancellation);
            end = await archive.AskAsync(a => new RestorePlanner(a).EndAsync(cancellation));
            successor = await archive.AskAsync(a => archive.Catalog.SuccessorAsync(a.Volume, cancellation));
        }
        catch (CliException e)
        {
            throw new CliException($"{e.Message.TrimEnd('.')}; so it is unknown whether the whole archive has been replayed: ./redoubt promote {paths.Options(name)} --force promotes without the rest.");
        }

        if (successor is not null)
        {
            throw new CliException(
                $"{name} is not promoted: {successor.Warning}; restore {followed.Place.TrimEnd('/')}/{successor.Volume} as a new cluster, or promote this one as it is with ./redoubt promote {paths.Options(name)} --force");
        }

        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(LookEvery, cancellation))
        {
            var status = await ControlClient.StatusAsync(paths, cancellation);
            if (status.Vdl is { } vdl && Lsn.TryParse(vdl, out var at) && at.Value >= end.At)
            {
                Console.WriteLine($"WAL is replayed up to {new Lsn(end.At)}{(end.Time == 0 ? "" : $", newest transaction {ArchiveRestore.Show(end.Time)}")}");
                return;
            }

            if (clock.Elapsed > SayEvery)
            {
                clock.Restart();
                Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"waiting for WAL up to {new Lsn(end.At)}, now at {status.Vdl}; --force skips the wait"));
            }
        }
    }
}

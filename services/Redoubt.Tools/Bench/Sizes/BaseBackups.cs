using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Redoubt.Archive;
using Redoubt.Control.Status;
using Redoubt.Tools.Bench.Archiving;

namespace Redoubt.Tools.Bench.Sizes;

/// <summary>Triggers base backups of a benchmark's cluster, and counts the pages that they read.</summary>
internal sealed partial class BaseBackups(BenchRun run, BenchCluster cluster, VolumeArchive archive) : Measurement(run)
{
    private const int BaseMiB = 16, WalPerVolume = 256;
    private static readonly TimeSpan MoreWalAfter = TimeSpan.FromSeconds(10), Longest = TimeSpan.FromMinutes(30);

    /// <summary>Settings with which little WAL makes a base backup due.</summary>
    public static Dictionary<string, int> Tuning => new() { ["REDOUBT_ARCHIVE_BASE_MB"] = BaseMiB };

    /// <summary>Writes WAL that changes no page until a base backup has all commits so far. The database has <c>mib</c> MiB.</summary>
    public async Task TakeAsync(int mib)
    {
        ulong end = (ulong)await LogEndAsync(cluster);
        var planner = new RestorePlanner(archive);
        var clock = Stopwatch.StartNew();
        var fillAt = TimeSpan.Zero;
        while (!(await planner.CompleteBasesAsync(Cancellation)).Exists(at => at >= end))
        {
            Require(clock.Elapsed < Longest, "No base backup was written within half an hour");
            if (clock.Elapsed >= fillAt)
            {
                await ExecuteAsync(
                    cluster,
                    "SELECT pg_logical_emit_message(true, '', repeat(' ', 1 << 20)) "
                        + $"FROM generate_series(0, {Math.Max(BaseMiB, mib * 11 / 10 / WalPerVolume)})");
                fillAt = (2 * clock.Elapsed) + MoreWalAfter;
            }

            await Task.Delay(200, Cancellation);
        }

        await ArchiveBench.CaughtUpAsync(archive, cluster, Cancellation);
    }

    /// <summary>The pages that all base backups so far have read, summed from the logs of the storage processes.</summary>
    public long PagesRead() => cluster.Status.Processes.Where(p => p.Role == ProcessRoles.Storage)
        .SelectMany(p => Read().Matches(File.ReadAllText(cluster.Paths.LogOf(p.Name))))
        .Sum(line => long.Parse(line.Groups[1].ValueSpan, CultureInfo.InvariantCulture));

    [GeneratedRegex("([0-9]+) pages were read")]
    private static partial Regex Read();
}

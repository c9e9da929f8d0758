using Redoubt.Control.Values;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;

namespace Redoubt.Cli.Inspect;

/// <summary>Prints a cluster's logs. It reads files only, so it works on a cluster that is stopped or damaged.</summary>
internal static class LogFiles
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    public static async Task PrintAsync(ClusterPaths paths, string? process, int? tail, bool follow, CancellationToken cancellation)
    {
        if (!File.Exists(paths.Spec))
        {
            throw paths.NoCluster();
        }

        if (process is not null && Processes(paths) is var known && !known.Contains(process))
        {
            string advice = known.Count == 0 ? "start the cluster with ./redoubt up" : $"name one of {string.Join(", ", known)}";
            throw CliException.Usage($"There is no log of {UserText.Quote(process)}", $"{advice}.");
        }

        // Each round opens the logs that have appeared and prints the new lines. The tail applies to the first round only.
        var readers = new SortedDictionary<string, LogReader>(StringComparer.Ordinal);
        try
        {
            do
            {
                foreach (string added in (process is null ? Processes(paths) : [process]).Where(name => !readers.ContainsKey(name)))
                {
                    readers[added] = new LogReader(paths.LogOf(added));
                }

                var lines = process is not null ? readers[process].Read(final: !follow).Select(line => line.Text) : Merge(readers, !follow);
                foreach (string line in tail is { } count ? lines.ToList().TakeLast(count) : lines)
                {
                    Console.Write(line + "\n"); // WriteLine would pass it through CommandName.
                }

                tail = null;
                await Task.Delay(follow ? PollInterval : default, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            while (follow && !cancellation.IsCancellationRequested && File.Exists(paths.Spec));
        }
        finally
        {
            readers.Values.ToList().ForEach(reader => reader.Dispose());
        }
    }

    private static IEnumerable<string> Merge(SortedDictionary<string, LogReader> readers, bool final)
    {
        int width = readers.Keys.Select(name => name.Length).DefaultIfEmpty().Max();
        return readers.SelectMany(log => log.Value.Read(final).Select(line => (Process: log.Key, line.Time, line.Text)))
            .OrderBy(line => line.Time, StringComparer.Ordinal)
            .Select(line => $"{line.Process.PadRight(width)} | {line.Text}");
    }

    private static List<string> Processes(ClusterPaths paths) => Directory.Exists(paths.Logs)
        ? [.. Directory.GetFiles(paths.Logs, "*.log").Select(file => Path.GetFileNameWithoutExtension(file)).Order(StringComparer.Ordinal)]
        : [];
}

using Redoubt.Wal;

namespace Redoubt.Archive.Lineage;

/// <summary>Checks the archives of a volume's ancestors, which are needed to restore points in time before it began.</summary>
/// <param name="progress">As for <see cref="ArchiveCheck"/>. It starts again for each volume.</param>
internal sealed class LineageCheck(ArchiveCatalog catalog, Action<long, long> progress)
{
    private readonly Dictionary<string, ArchiveCheck.Report?> _reports = [];
    private readonly List<string> _problems = [];
    private readonly List<string> _warnings = [];

    /// <summary>Adds what it finds to the report of a volume's own check.</summary>
    public async Task<ArchiveCheck.Report> RunAsync(ArchiveCheck.Report own, CancellationToken cancellation)
    {
        _reports[own.Volume] = own;
        var volumes = new Queue<string>([own.Volume]);
        while (volumes.TryDequeue(out string? volume))
        {
            if (await catalog.RecordAsync(volume, cancellation).ConfigureAwait(false) is not { Parent: { } parent } record)
            {
                continue;
            }

            foreach (string earlier in new[] { parent, record.Replaces ?? parent }.Where(id => !_reports.ContainsKey(id)))
            {
                _reports[earlier] = await CheckAsync(earlier, cancellation).ConfigureAwait(false);
                volumes.Enqueue(earlier);
            }

            if (_reports[parent] is { } report && Lsn.TryParse(record.ForkLsn, out var fork) && report.To < fork)
            {
                _problems.Add($"earlier volume {parent}: its archive ends at {report.To}, before volume {volume} was forked from it "
                    + $"at {fork}; the points in time between cannot be restored");
            }
            else if (_reports[parent] is not null
                && await catalog.DoubtOfParentAsync(volume, cancellation).ConfigureAwait(false) is { } doubt)
            {
                _problems.Add($"earlier volume {parent}: {doubt}");
            }
        }

        return own with
        {
            Objects = _reports.Values.Sum(report => report?.Objects ?? 0),
            Bytes = _reports.Values.Sum(report => report?.Bytes ?? 0),
            Problems = [.. own.Problems, .. _problems],
            Warnings = [.. own.Warnings, .. _warnings],
        };
    }

    private async Task<ArchiveCheck.Report?> CheckAsync(string volume, CancellationToken cancellation)
    {
        string Named(string finding) => $"earlier volume {volume}: {finding}";
        if (!catalog.Volumes.Contains(volume))
        {
            // This is only a warning, because users expire an earlier volume's backups by removing its folder.
            _warnings.Add(Named("it has no archive under this URL, so its points in time cannot be restored from here"));
            return null;
        }

        try
        {
            var check = new ArchiveCheck(catalog.Open(volume), progress) { IsReplaced = true };
            var report = await check.RunAsync(cancellation).ConfigureAwait(false);
            _problems.AddRange(report.Problems.Select(Named));
            _warnings.AddRange(report.Warnings.Select(Named));
            return report;
        }
        catch (ArchiveException e)
        {
            _problems.Add(Named(e.Message));
            return null;
        }
    }
}

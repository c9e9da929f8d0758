using Redoubt.Archive.Bases;
using Redoubt.Wal;

namespace Redoubt.Archive;

/// <summary>
/// Finds what can be restored by comparing manifests with listings. It sees objects that are lost or in a cold tier, but not damaged
/// contents (<see cref="ArchiveCheck"/>). An instance lists each folder once, so it is used for one audit.
/// </summary>
/// <remarks>All methods throw <see cref="Stores.ObjectStoreException"/> when the store is away, and <see cref="ArchiveException"/>
/// when the key does not fit.</remarks>
public sealed class ArchiveAudit(VolumeArchive archive)
{
    private const int NamesPerRequest = 1000;
    private readonly Dictionary<string, IdSet> _parts = [];
    private readonly Dictionary<(int Group, string Section), string[]> _lostIn = [];
    private readonly Dictionary<int, LogCoverage> _logs = [];
    private List<(ulong At, List<int> Groups)>? _bases;
    private (ulong At, int Group, BaseManifest? Manifest)? _read;

    /// <summary>About how many requests the audit has made.</summary>
    public long Requests { get; private set; }

    /// <summary>Finds the restore window of the volume, or the window that one group's objects allow.</summary>
    /// <param name="only">The group; null: all.</param>
    /// <param name="archived">That group's log is known to have been archived up to here; 0: not known.</param>
    public async Task<AuditResult> RunAsync(int? only, ulong archived, CancellationToken cancellation)
    {
        var (bases, groupCount) = await CompleteBasesAsync(cancellation).ConfigureAwait(false);
        int[] groups = only is { } group ? [group] : [.. Enumerable.Range(0, groupCount)];
        string? problem = null;
        for (int newest = bases.Count - 1; newest >= 0; newest--)
        {
            var (starts, lacks) = await InspectAsync(bases[newest], groups, cancellation).ConfigureAwait(false);
            problem ??= lacks;
            if (lacks is not null)
            {
                continue;
            }

            var spans = new List<LogObject>();
            bool isOpen = true;
            foreach (var start in starts)
            {
                var log = await LogAsync(start.Group, cancellation).ConfigureAwait(false);
                spans.Add(log.Around(start));
                foreach (var (before, to) in log.GapsAfter(start, archived).Take(1))
                {
                    isOpen = false;
                    problem ??= $"the archive lacks the WAL of group {start.Group} from {new Lsn(before.To)} to {new Lsn(to)}";
                }
            }

            ulong from = await OldestAsync(bases[..newest], spans, cancellation).ConfigureAwait(false) ?? bases[newest];
            long fromTime = (await ManifestAsync(from, 0, cancellation).ConfigureAwait(false))?.Time ?? 0;
            long toTime = spans.Find(span => span.Group == 0).Time;
            return new AuditResult(bases.Count, new RestoreWindow(from, fromTime, spans.Min(span => span.At), toTime, isOpen), problem);
        }

        return new AuditResult(bases.Count, null, problem);
    }

    /// <summary>Returns the LSNs of the base backups that have a manifest for every group, ascending, and the group count.</summary>
    public async Task<(List<ulong> Bases, int Groups)> CompleteBasesAsync(CancellationToken cancellation)
    {
        var bases = await BasesAsync(cancellation).ConfigureAwait(false);
        foreach (var (at, groups) in Enumerable.Reverse(bases))
        {
            if (await ManifestAsync(at, groups[0], cancellation).ConfigureAwait(false) is { } manifest)
            {
                return ([.. bases.Where(b => b.Groups.Count == manifest.Groups).Select(b => b.At)], manifest.Groups);
            }
        }

        return ([], 0);
    }

    /// <summary>A group's newest manifest that can be read; null: there is none.</summary>
    public async Task<BaseManifest?> NewestAsync(int group, CancellationToken cancellation)
    {
        foreach (var (at, groups) in Enumerable.Reverse(await BasesAsync(cancellation).ConfigureAwait(false)))
        {
            if (groups.Contains(group) && await ManifestAsync(at, group, cancellation).ConfigureAwait(false) is { } manifest)
            {
                return manifest;
            }
        }

        return null;
    }

    /// <summary>Reads a manifest. Returns null if it is lost or damaged.</summary>
    public async Task<BaseManifest?> ManifestAsync(ulong at, int group, CancellationToken cancellation)
    {
        if (_read is { } last && (last.At, last.Group) == (at, group))
        {
            return last.Manifest;
        }

        BaseManifest? manifest;
        try
        {
            Requests++;
            manifest = await archive.ReadBaseAsync(at, group, cancellation).ConfigureAwait(false);
        }
        catch (ArchiveException e) when (!e.IsMismatch)
        {
            manifest = null;
        }

        _read = (at, group, manifest);
        return manifest;
    }

    /// <summary>Whether every object of a base backup exists, in all groups.</summary>
    public async Task<bool> IsWholeAsync(ulong at, int groups, CancellationToken cancellation) =>
        (await InspectAsync(at, Enumerable.Range(0, groups), cancellation).ConfigureAwait(false)).Lacks is null;

    /// <summary>Ids of a group's base backup objects that are not in a cold tier.</summary>
    public async Task<IReadOnlySet<string>> PartsAsync(int group, CancellationToken cancellation) =>
        await archive.PartsAsync(VolumeArchive.PartFolder(group), cancellation)
            .Concat(archive.PartsAsync(PartId.Folder(group), cancellation)).ToHashSetAsync(null, cancellation).ConfigureAwait(false);

    /// <summary>Whether the newest complete base backup is confirmed in all groups; null: there is none.</summary>
    internal async Task<bool?> IsConfirmedAsync(CancellationToken cancellation) =>
        await CompleteBasesAsync(cancellation).ConfigureAwait(false) is ([.., var at], var groups)
            ? await AllAsync(at, groups, manifest => manifest.IsConfirmed, cancellation).ConfigureAwait(false)
            : null;

    /// <summary>Whether every group's manifest of a base backup meets a condition.</summary>
    internal async Task<bool> AllAsync(ulong at, int groups, Func<BaseManifest, bool> holds, CancellationToken cancellation)
    {
        for (int group = 0; group < groups; group++)
        {
            if (await ManifestAsync(at, group, cancellation).ConfigureAwait(false) is not { } manifest || !holds(manifest))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Ids of a base backup's objects that are lost or in a cold tier, and of its damaged sections.</summary>
    internal async Task<HashSet<string>> LostAsync(BaseManifest manifest, CancellationToken cancellation)
    {
        var there = await StoredAsync(manifest.PartFolder, cancellation).ConfigureAwait(false);
        var unread = manifest.SectionsAsync(id => there.Contains(id) && !_lostIn.ContainsKey((manifest.Group, id)), cancellation);
        await foreach (var (section, read) in unread.ConfigureAwait(false))
        {
            Requests++;
            try
            {
                var parts = await read.ConfigureAwait(false);
                _lostIn[(manifest.Group, section.Id)] = [.. parts.Select(part => part.Id).Where(id => !there.Contains(id))];
            }
            catch (ArchiveException e) when (!e.IsMismatch)
            {
                _lostIn[(manifest.Group, section.Id)] = [section.Id];
            }
        }

        return [.. manifest.Listed().SelectMany(id => there.Contains(id) ? _lostIn.GetValueOrDefault((manifest.Group, id), []) : [id])];
    }

    /// <summary>Ids of the objects in a folder that are not in a cold tier.</summary>
    internal async Task<IdSet> StoredAsync(string folder, CancellationToken cancellation)
    {
        if (!_parts.TryGetValue(folder, out var parts))
        {
            parts = new IdSet();
            await foreach (string id in archive.PartsAsync(folder, cancellation).ConfigureAwait(false))
            {
                parts.Add(id);
            }

            Requests += 1 + (parts.Count / NamesPerRequest);
            _parts[folder] = parts;
        }

        return parts;
    }

    /// <summary>Lists which ranges of a group's log the archive holds.</summary>
    public async Task<LogCoverage> LogAsync(int group, CancellationToken cancellation)
    {
        if (!_logs.TryGetValue(group, out var log))
        {
            long names = 0;
            log = new LogCoverage();
            await foreach (var found in archive.ListAsync(LogObject.Folder(group), cancellation).ConfigureAwait(false))
            {
                names++;
                if (LogObject.TryParse(found.Name, out var piece))
                {
                    log.Add(piece, found.IsCold);
                }
            }

            Requests += 1 + (names / NamesPerRequest);
            _logs[group] = log;
        }

        return log;
    }

    internal async Task<List<(ulong At, List<int> Groups)>> BasesAsync(CancellationToken cancellation) =>
        _bases ??= await archive.BasesAsync(cancellation).ConfigureAwait(false);

    /// <summary>The oldest whole base backup that lies within the given span of every group's log.</summary>
    private async Task<ulong?> OldestAsync(List<ulong> bases, List<LogObject> spans, CancellationToken cancellation)
    {
        foreach (ulong at in bases.Where(at => spans.TrueForAll(span => at >= span.From)))
        {
            var (starts, lacks) = await InspectAsync(at, spans.Select(span => span.Group), cancellation).ConfigureAwait(false);
            if (lacks is null && starts.Zip(spans).All(pair => pair.First.To >= pair.Second.From))
            {
                return at;
            }
        }

        return null;
    }

    /// <summary>Returns where each group's log continues after a base backup, or what the base backup lacks.</summary>
    private async Task<(List<LogObject> Starts, string? Lacks)> InspectAsync(
        ulong at, IEnumerable<int> groups, CancellationToken cancellation)
    {
        var starts = new List<LogObject>();
        foreach (int group in groups)
        {
            if (await ManifestAsync(at, group, cancellation).ConfigureAwait(false) is not { } manifest)
            {
                return (starts, $"the manifest of group {group} of the base backup at {new Lsn(at)} is lost or damaged");
            }

            int lost = (await LostAsync(manifest, cancellation).ConfigureAwait(false)).Count;
            if (lost > 0)
            {
                return (starts, $"{lost} object(s) of group {group} of the base backup at {new Lsn(at)} are lost or in a cold tier");
            }

            starts.Add(manifest.LogStart);
        }

        return (starts, null);
    }
}

using Microsoft.Win32.SafeHandles;
using Redoubt.Compute.Cache;
using Redoubt.Processes.PageMaps;
using Redoubt.Wal;

namespace Redoubt.Compute.Unlogged;

/// <summary>Makes the records that bring storage's copy of the unlogged relations up to date after a clean stop.</summary>
internal sealed class UnloggedSave
{
    private static readonly Fork[] Forks = [Fork.Main, Fork.FreeSpaceMap, Fork.VisibilityMap];

    private readonly UnloggedFiles _files;
    private readonly PageMap _map;
    private readonly List<(PageKey Key, uint Blocks)> _local = [];
    private readonly Dictionary<PageKey, StoredFork> _stored = [];
    private readonly HashSet<(PageKey Fork, int Chunk)> _saved = [];
    private bool _isCut;

    /// <summary>Finds the files. <paramref name="before"/> is what storage had when the run began.</summary>
    public UnloggedSave(UnloggedFiles files, PageMap map, LogFacts facts, UnloggedList? before)
    {
        _files = files;
        _map = map;
        foreach (var rel in facts.Relations().InitForks().Select(fork => fork.Rel).Where(rel => !facts.Holds(rel, ulong.MaxValue)))
        {
            foreach (var key in Forks.Select(fork => new PageKey(rel, fork, 0)))
            {
                if (files.BlocksOf(key, map) is not { } blocks)
                {
                    continue;
                }

                _local.Add((key, blocks));

                // A new relation can have the number of a dropped one, whose pages storage has freed.
                if (!facts.IsNewUnlogged(rel) && before?.Forks.GetValueOrDefault(key) is { } stored)
                {
                    _stored.Add(key, stored);
                }
            }
        }
    }

    /// <summary>Bytes of pages in the records so far.</summary>
    public long Written { get; private set; }

    /// <summary>Describes the damaged page that has ended the records early; null if there was none.</summary>
    public string? Damage { get; private set; }

    /// <summary>Each record is made when the one before has been applied. They end early once <paramref name="mustEnd"/> is true.</summary>
    public IEnumerable<MadeRecord> Records(ControlState control, Func<bool> mustEnd)
    {
        byte[] buffer = new byte[StoredFork.ChunkLength];
        foreach (var (key, blocks) in _local)
        {
            var before = _stored.GetValueOrDefault(key);
            var fork = _stored[key] = (before ?? new StoredFork(0, [])).Resized(blocks);
            if (before is null || blocks < before.Blocks)
            {
                yield return KeptPages.Truncate(control, key.Rel, key.Fork, blocks);
            }

            var changed = Enumerable.Range(0, fork.Hashes.Length).Where(chunk => fork.Hashes[chunk] == 0 || MayHaveChanged(key, chunk));
            foreach (var segment in changed.GroupBy(StoredFork.SegmentOf))
            {
                using var file = File.OpenHandle(_files.PathOf(key, segment.Key), FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
                foreach (int chunk in segment)
                {
                    var pages = buffer.AsMemory(0, fork.PagesOf(chunk) * PageRedo.PageSize);
                    _isCut = mustEnd() || !TryRead(file, _files.NameOf(key, segment.Key), chunk, pages.Span);
                    if (_isCut)
                    {
                        ForgetUnsaved();
                        yield break;
                    }

                    var hash = StoredFork.Hash(pages.Span);
                    _saved.Add((key, chunk));
                    if (hash != fork.Hashes[chunk])
                    {
                        fork.Hashes[chunk] = hash;
                        Written += pages.Length;
                        yield return KeptPages.Store(control, key with { Block = (uint)chunk * StoredFork.ChunkPages }, pages.Span);
                    }
                }
            }
        }
    }

    /// <summary>What storage has after all of <see cref="Records"/>; null if there is no unlogged relation.</summary>
    public UnloggedList? ToList(string volume, ControlState control) =>
        _local.Count == 0 ? null : new UnloggedList(volume, !_isCut, control.UnloggedLsn, _files.ReadGeneration(), _stored);

    /// <summary>The map says whether this run has written a page, or has extended the file again after a truncation.</summary>
    private bool MayHaveChanged(in PageKey fork, int chunk)
    {
        var file = FileId.Of(_files.NameOf(fork, StoredFork.SegmentOf(chunk)));
        uint first = (uint)(StoredFork.OffsetOf(chunk) / PageMap.ChunkLength);
        for (uint number = first; number < first + (StoredFork.ChunkPages / PageMap.ChunkPages); number++)
        {
            var entry = _map.Look(file, number);
            if (entry.WrittenAt != 0 || ((ReadOnlySpan<uint>)entry.Sums).Contains(PageSum.Zeros))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The next run's map does not know what this run has changed, so the list must.</summary>
    private void ForgetUnsaved()
    {
        foreach (var (key, fork) in _stored)
        {
            for (int chunk = 0; chunk < fork.Hashes.Length; chunk++)
            {
                if (!_saved.Contains((key, chunk)) && MayHaveChanged(key, chunk))
                {
                    fork.Hashes[chunk] = 0;
                }
            }
        }
    }

    /// <summary>Verifies each page: a damaged one must not reach storage, where it would pass as correct on the next disk.</summary>
    private bool TryRead(SafeFileHandle handle, string name, int chunk, Span<byte> pages)
    {
        var file = FileId.Of(name);
        for (long block = StoredFork.OffsetOf(chunk) / PageRedo.PageSize; !pages.IsEmpty; pages = pages[PageRedo.PageSize..], block++)
        {
            if (!_map.TryRead(handle, file, block, pages[..PageRedo.PageSize]))
            {
                Damage = $"block {block} of {name} is damaged on the cache's disk";
                return false;
            }
        }

        return true;
    }
}

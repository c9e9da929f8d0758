using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Simulation.Volume;

/// <summary>What clients were told, and what must follow from it.</summary>
internal sealed class Truth(int groups)
{
    private readonly SortedDictionary<ulong, Record> _log = [];
    private readonly Dictionary<(int Group, int Page), List<Row>> _pages = [];
    private readonly List<Record> _made = [];     // by any writer, and not known to be durable
    private readonly (ulong End, ulong Epoch)[] _durable = new (ulong, ulong)[groups];
    private ulong _newestEpoch;
    private ulong _recovered;
    private ulong _forkedAt;                      // the highest LSN at which a branch was made
    private TimeSpan _newestOpened;

    /// <summary>Everything up to here is acknowledged, or was recovered, and may never be lost.</summary>
    public ulong End { get; private set; }

    /// <summary>Of a branch or a restored root: where its own WAL begins.</summary>
    public ulong Origin { get; private init; }

    /// <summary>Records acknowledged.</summary>
    public int Acknowledged { get; private set; }

    /// <summary>Writers that opened the volume.</summary>
    public int Opened { get; private set; }

    public ulong GroupEnd(int group) => _groupEnds[group];

    private readonly ulong[] _groupEnds = new ulong[groups];

    /// <summary>The end of a group's log that anybody has called durable, and the epoch of the last record that was acknowledged.</summary>
    public (ulong End, ulong Epoch) Durable(int group) => _durable[group];

    /// <summary>A writer has made a record.</summary>
    public void Make(Record record) => _made.Add(record);

    /// <summary>A snapshot is asked to be at an LSN, where a group's log ends at <paramref name="groupEnd"/>.</summary>
    public void Pin(int group, ulong at, ulong groupEnd)
    {
        Pinned.Add(at);
        _durable[group].End = Math.Max(_durable[group].End, groupEnd > Origin ? groupEnd : 0);
    }

    /// <summary>A branch was made at an LSN: what clients expect of it.</summary>
    /// <exception cref="SimulationException">No record ends there.</exception>
    public Truth Fork(ulong at)
    {
        // A write quorum may have records that their writer has not acknowledged.
        var records = _log.Values.Concat(_made.Where(r => r.End > End && EpochOf(r) == _newestEpoch)).Where(r => r.End <= at).ToList();
        if (at != Origin && !records.Exists(r => r.End == at))
        {
            throw new SimulationException($"a branch begins at {at:X}, where no record of its parent ends");
        }

        _forkedAt = Math.Max(_forkedAt, at);
        return After(groups, at, records);
    }

    /// <summary>A volume that begins at an LSN, with the records of another one.</summary>
    public static Truth After(int groups, ulong at, List<Record> records)
    {
        var truth = new Truth(groups) { Origin = at };
        records.ForEach(truth.Keep);
        Array.Clear(truth._durable);
        return truth;
    }

    /// <summary>Remembers what clients have been told so far.</summary>
    /// <returns>Undoes everything since, as putting all disks back does.</returns>
    public Action Save()
    {
        var saved = Copy();
        return () => CopyFrom(saved);
    }

    /// <summary>What clients have been told so far, unaffected by what follows.</summary>
    public Truth Copy()
    {
        var copy = new Truth(groups);
        copy.CopyFrom(this);
        return copy;
    }

    /// <summary>A writer has recovered the volume.</summary>
    /// <param name="epoch">Its epoch.</param>
    /// <param name="now">When.</param>
    /// <param name="vdl">Where its log ends.</param>
    /// <param name="histories">By group: the truncations in force, which say whose records those are.</param>
    public void Open(ulong epoch, TimeSpan now, ulong vdl, IReadOnlyList<IReadOnlyList<Truncation>> histories)
    {
        if (epoch <= _newestEpoch)
        {
            return; // A newer one was faster; this one is fenced without knowing it.
        }

        if (vdl < End && End >= 0x1000000)
        {
            throw new SimulationException($"epoch {epoch} recovered the log up to {vdl:X}; up to {End:X} it was acknowledged");
        }

        if (vdl < _forkedAt)
        {
            throw new SimulationException($"epoch {epoch} recovered the log up to {vdl:X}; a branch was made at {_forkedAt:X}");
        }

        Opened++;
        _newestEpoch = epoch;
        _newestOpened = now;
        _made.RemoveAll(r => r.End <= End);
        foreach (var record in _made.Where(r => r.End <= vdl && !IsCut(r, histories)).OrderBy(r => r.End))
        {
            if (End >= 0x1000000 && record.Start != WalAddress.NextRecordStart(new Lsn(End)).Value)
            {
                throw new SimulationException($"epoch {epoch} recovered the record from {record.Start:X} to {record.End:X}, which does not follow {End:X}");
            }

            Keep(record);
        }

        if (vdl >= 0x1000000 && End != vdl)
        {
            throw new SimulationException($"epoch {epoch} recovered the log up to {vdl:X}; the records that its truncations keep end at {End:X}");
        }

        End = _recovered = vdl;
        if (vdl == 0)
        {
            Array.Clear(_groupEnds);
        }
    }

    /// <summary>A writer takes itself for the newest.</summary>
    /// <param name="epoch">Its epoch.</param>
    /// <param name="now">When.</param>
    /// <param name="lease">For so long it may be wrong.</param>
    /// <exception cref="SimulationException">A newer one has the volume for longer.</exception>
    public void Believe(ulong epoch, TimeSpan now, TimeSpan lease)
    {
        if (_newestEpoch > epoch && now - _newestOpened > lease)
        {
            throw new SimulationException($"epoch {epoch} is believed {(now - _newestOpened).TotalSeconds:0.000} s after epoch {_newestEpoch} opened the volume; its lease is {lease.TotalSeconds:0} s");
        }
    }

    /// <summary>A writer tells its clients that records are durable.</summary>
    public void Acknowledge(ulong epoch, ulong vdl, IEnumerable<Record> records)
    {
        foreach (var record in records)
        {
            if (record.End > End)
            {
                if (epoch != _newestEpoch)
                {
                    throw new SimulationException($"epoch {epoch} acknowledged {record.End:X} after epoch {_newestEpoch} had recovered the log up to {_recovered:X}");
                }

                Keep(record);
                Acknowledged++;
            }
            else if (!_log.TryGetValue(record.End, out var kept) || kept.Row != record.Row)
            {
                throw new SimulationException($"epoch {epoch} acknowledged {record.End:X}, which is not in the log that was recovered up to {_recovered:X}");
            }
        }

        End = Math.Max(End, vdl);
    }

    /// <summary>Where snapshots were asked to be: a write quorum has everything up to there, and every recovery keeps it, whether a writer said so or not.</summary>
    public SortedSet<ulong> Pinned { get; } = [];

    /// <summary>End of the last durable record that ends at or below an LSN.</summary>
    public ulong EndUpTo(ulong lsn) => _log.Keys.LastOrDefault(end => end <= lsn);

    /// <summary>True when a record that is durable ends there.</summary>
    public bool Has(ulong end) => _log.ContainsKey(end);

    /// <summary>The value of a page as of an LSN that is durable.</summary>
    public long Value(int group, int page, ulong at) => Newest(group, page, at).Value;

    /// <summary>The change that gave it that value; the default if there is none.</summary>
    public Row Newest(int group, int page, ulong at) =>
        _pages.TryGetValue((group, page), out var rows) ? rows.FindLast(r => r.End <= at) : default;

    /// <summary>Records of a group.</summary>
    public IEnumerable<Record> Records(int group) => _log.Values.Where(r => (r.Mask & (1UL << group)) != 0);

    private static ulong EpochOf(Record record) => (ulong)record.Row.Value >> 32;

    private static bool IsCut(Record record, IReadOnlyList<IReadOnlyList<Truncation>> histories) =>
        histories.Where((_, g) => (record.Mask & (1UL << g)) != 0).Any(h => h.Any(t => t.Epoch > EpochOf(record) && t.Above < record.End));

    private void CopyFrom(Truth source)
    {
        _log.Clear();
        _pages.Clear();
        _made.Clear();
        Pinned.Clear();
        End = 0;
        source._log.Values.ToList().ForEach(Keep);
        _made.AddRange(source._made);
        Pinned.UnionWith(source.Pinned);
        source._durable.CopyTo(_durable, 0);
        source._groupEnds.CopyTo(_groupEnds, 0);
        (End, _newestEpoch, _newestOpened) = (source.End, source._newestEpoch, source._newestOpened);
        (_recovered, _forkedAt) = (source._recovered, source._forkedAt);
    }

    private void Keep(Record record)
    {
        if (record.End <= End && _log.Count > 0)
        {
            throw new SimulationException($"record {record.End:X} was made after {End:X} was durable");
        }

        _log[record.End] = record;
        End = record.End;
        for (int g = 0; g < groups; g++)
        {
            if ((record.Mask & (1UL << g)) != 0)
            {
                _groupEnds[g] = record.End;
                _durable[g] = (Math.Max(_durable[g].End, record.End), EpochOf(record));
                foreach (var row in Cells.Changes(record.Row))
                {
                    if (!_pages.TryGetValue((g, row.Page), out var rows))
                    {
                        _pages[(g, row.Page)] = rows = [];
                    }

                    rows.Add(row);
                }
            }
        }
    }
}

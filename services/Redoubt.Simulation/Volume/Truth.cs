using Redoubt.Wal;

namespace Redoubt.Simulation.Volume;

/// <summary>What clients were told, and what must follow from it.</summary>
internal sealed class Truth(int groups)
{
    private readonly SortedDictionary<ulong, Record> _log = [];
    private readonly Dictionary<(int Group, int Page), List<Row>> _pages = [];
    private ulong _newestEpoch;
    private ulong _recovered;
    private TimeSpan _newestOpened;

    /// <summary>Everything up to here is acknowledged, or was recovered, and may never be lost.</summary>
    public ulong End { get; private set; }

    /// <summary>No copy that could be read had all records that a writer recovered: what is right cannot be said any more.</summary>
    public bool IsUnknown { get; private set; }

    /// <summary>Records acknowledged.</summary>
    public int Acknowledged { get; private set; }

    /// <summary>Writers that opened the volume.</summary>
    public int Opened { get; private set; }

    public ulong GroupEnd(int group) => _groupEnds[group];

    private readonly ulong[] _groupEnds = new ulong[groups];

    /// <summary>A writer has recovered the volume.</summary>
    /// <param name="epoch">Its epoch.</param>
    /// <param name="now">When.</param>
    /// <param name="vdl">Where its log ends.</param>
    /// <param name="records">Finds the records that it recovered above a position, of all groups.</param>
    public void Open(ulong epoch, TimeSpan now, ulong vdl, Func<ulong, IEnumerable<Record>> records)
    {
        if (epoch <= _newestEpoch)
        {
            return; // A newer one was faster; this one is fenced without knowing it.
        }

        if (vdl < End && End >= 0x1000000)
        {
            throw new SimulationException($"epoch {epoch} recovered the log up to {vdl:X}; up to {End:X} it was acknowledged");
        }

        Opened++;
        _newestEpoch = epoch;
        _newestOpened = now;
        foreach (var record in records(End).Where(r => r.End <= vdl).DistinctBy(r => r.End).OrderBy(r => r.End))
        {
            IsUnknown |= End >= 0x1000000 && record.Start != WalAddress.NextRecordStart(new Lsn(End)).Value;
            Keep(record);
        }

        IsUnknown |= vdl >= 0x1000000 && End != vdl;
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
    public long Value(int group, int page, ulong at) =>
        _pages.TryGetValue((group, page), out var rows) ? rows.FindLast(r => r.End <= at).Value : 0;

    /// <summary>Records of a group.</summary>
    public IEnumerable<Record> Records(int group) => _log.Values.Where(r => (r.Mask & (1UL << group)) != 0);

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
                if (!_pages.TryGetValue((g, record.Row.Page), out var rows))
                {
                    _pages[(g, record.Row.Page)] = rows = [];
                }

                rows.Add(record.Row);
            }
        }
    }
}

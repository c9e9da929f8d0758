using System.Collections;

namespace Redoubt.Storage.Chain;

/// <summary>
/// Stores the runs of a chain in chunks, and packs the older chunks. A history window has millions of runs, and acknowledgements wait
/// for this list, so growing and trimming never copy it, and a search unpacks few chunks. Not thread-safe.
/// </summary>
/// <param name="plainChunks">How many of the newest chunks stay unpacked; at least one.</param>
internal sealed class RunList(int plainChunks = 64) : IReadOnlyList<LogRun>
{
    private const int ChunkLength = 256;

    /// <summary>Full chunks, which come before <see cref="_plain"/>.</summary>
    private readonly List<PackedRuns> _packed = [];
    private readonly List<LogRun[]> _plain = [];
    private Unpacked? _lastRead;

    /// <summary>How many runs at the start of the first chunk have been removed.</summary>
    private int _first;

    /// <summary>The first run counts only from here on.</summary>
    private ulong _begins;

    public int Count { get; private set; }

    public LogRun this[int index]
    {
        get
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)Count, nameof(index));
            var run = Chunk((_first + index) / ChunkLength)[(_first + index) % ChunkLength];
            return run.From < _begins ? run with { From = _begins } : run;
        }
    }

    public void Add(LogRun run)
    {
        int at = _first + Count;
        if (at / ChunkLength == _packed.Count + _plain.Count)
        {
            if (_plain.Count >= plainChunks)
            {
                _packed.Add(new PackedRuns(_plain[0]));
                _plain.RemoveAt(0);
            }

            _plain.Add(new LogRun[ChunkLength]);
        }

        _plain[(at / ChunkLength) - _packed.Count][at % ChunkLength] = run;
        Count++;
    }

    public void Clear()
    {
        _packed.Clear();
        _plain.Clear();
        _first = Count = 0;
        _begins = 0;
    }

    /// <summary>Removes everything up to a position, which may be inside a run.</summary>
    public void RemoveUpTo(ulong position)
    {
        RemoveFirst(IndexAfter(position));
        _begins = position;
    }

    public void RemoveFirst(int count)
    {
        int chunks = (_first + count) / ChunkLength, packed = Math.Min(chunks, _packed.Count);
        _packed.RemoveRange(0, packed);
        _plain.RemoveRange(0, chunks - packed);
        _first = (_first + count) % ChunkLength;
        Count -= count;
    }

    public void RemoveFrom(int index)
    {
        int chunk = (_first + index) / ChunkLength;
        if (chunk < _packed.Count)
        {
            _plain.Clear();
            _plain.Add(_packed[chunk].Unpack());
            _packed.RemoveRange(chunk, _packed.Count - chunk);
        }

        Count = index;
    }

    /// <summary>Index of the first run that ends above a position; <see cref="Count"/>: none does. The ends must ascend.</summary>
    public int IndexAfter(ulong position)
    {
        int chunk = 0;
        for (int above = _packed.Count; chunk < above;)
        {
            int middle = (chunk + above) / 2;
            (chunk, above) = _packed[middle].LastTo > position ? (chunk, middle) : (middle + 1, above);
        }

        int low = StartOf(chunk), high = chunk < _packed.Count ? StartOf(chunk + 1) : Count;
        while (low < high)
        {
            int middle = low + ((high - low) / 2);
            (low, high) = this[middle].To > position ? (low, middle) : (middle + 1, high);
        }

        return low;
    }

    /// <summary>Returns the index of the first run that a truncation voids, or -1. The runs' ends must ascend.</summary>
    public int FindVoid(TruncationHistory history)
    {
        for (int chunk = 0; chunk <= _packed.Count; chunk++)
        {
            bool isPacked = chunk < _packed.Count;
            if (isPacked && _packed[chunk].Epoch is { } epoch && _packed[chunk].LastTo <= history.Limit(epoch))
            {
                continue;
            }

            for (int i = StartOf(chunk), end = isPacked ? StartOf(chunk + 1) : Count; i < end; i++)
            {
                var run = this[i];
                if (run.To > history.Limit(run.Epoch))
                {
                    return i;
                }
            }
        }

        return -1;
    }

    public int FindIndex(Predicate<LogRun> matches)
    {
        for (int i = 0; i < Count; i++)
        {
            if (matches(this[i]))
            {
                return i;
            }
        }

        return -1;
    }

    public int FindLastIndex(Predicate<LogRun> matches)
    {
        int i = Count - 1;
        while (i >= 0 && !matches(this[i]))
        {
            i--;
        }

        return i;
    }

    public IEnumerator<LogRun> GetEnumerator()
    {
        for (int i = 0; i < Count; i++)
        {
            yield return this[i];
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private int StartOf(int chunk) => Math.Max(0, (chunk * ChunkLength) - _first);

    private LogRun[] Chunk(int chunk)
    {
        if (chunk >= _packed.Count)
        {
            return _plain[chunk - _packed.Count];
        }

        var packed = _packed[chunk];
        var last = _lastRead;
        if (last is null || last.Of != packed)
        {
            _lastRead = last = new Unpacked(packed, packed.Unpack());
        }

        return last.Runs;
    }

    private sealed record Unpacked(PackedRuns Of, LogRun[] Runs);
}

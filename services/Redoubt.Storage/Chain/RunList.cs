using System.Collections;

namespace Redoubt.Storage.Chain;

/// <summary>
/// The runs of a chain, in chunks. A history window has millions, and acknowledgements wait while the list changes: neither growing nor
/// removing from the front may copy them.
/// </summary>
internal sealed class RunList : IReadOnlyList<LogRun>
{
    private const int ChunkLength = 256;
    private readonly List<LogRun[]> _chunks = [];
    private int _first;

    public int Count { get; private set; }

    public LogRun this[int index] => (uint)index < (uint)Count
        ? _chunks[(_first + index) / ChunkLength][(_first + index) % ChunkLength]
        : throw new ArgumentOutOfRangeException(nameof(index));

    public void Add(LogRun run)
    {
        int at = _first + Count;
        if (at / ChunkLength == _chunks.Count)
        {
            _chunks.Add(new LogRun[ChunkLength]);
        }

        _chunks[at / ChunkLength][at % ChunkLength] = run;
        Count++;
    }

    public void Clear()
    {
        _chunks.Clear();
        _first = Count = 0;
    }

    public void RemoveFirst(int count)
    {
        _chunks.RemoveRange(0, (_first + count) / ChunkLength);
        _first = (_first + count) % ChunkLength;
        Count -= count;
    }

    public void RemoveFrom(int index) => Count = index;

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
}

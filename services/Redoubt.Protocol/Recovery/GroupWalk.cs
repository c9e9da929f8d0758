using Redoubt.Wal;

namespace Redoubt.Protocol.Recovery;

/// <summary>One group's records above a position, in order, as one copy tells them: only the next one is in memory. What the copy tells must be the whole
/// chain up to where its valid log ends; a chain that is cut short would make recovery end the log too early.</summary>
/// <param name="source">Who tells it, for people.</param>
/// <param name="from">A position up to which the volume is durable.</param>
/// <param name="validEnd">End of the copy's valid log: all entries up to it are wanted.</param>
/// <param name="entries">The copy's entries in order, beginning with the first that ends at or above <paramref name="from"/> and is in its log.</param>
public sealed class GroupWalk(string source, ulong from, ulong validEnd, IAsyncEnumerable<LogPosition> entries) : IAsyncDisposable
{
    private readonly IAsyncEnumerator<LogPosition> _entries = entries.GetAsyncEnumerator();
    private ulong? _chainEnd;   // end of the last entry read

    /// <summary>The group's next record; null at the end of its log, and before <see cref="BeginAsync"/>.</summary>
    public LogPosition? Next { get; private set; }

    /// <summary>End of the group's last record before <see cref="Next"/>.</summary>
    public ulong End { get; private set; } = Math.Min(from, validEnd);

    /// <summary>Start of the record that ends where the walk begins; 0: it is not this group's, or not in the log any more.</summary>
    public ulong StartOfLast { get; private set; }

    /// <summary>Finds the first record above where the walk begins.</summary>
    /// <exception cref="SegmentUnavailableException">The copy does not tell all of its log.</exception>
    public Task BeginAsync() => validEnd > from ? ReadAsync() : Task.CompletedTask;

    /// <summary>Goes past <see cref="Next"/>.</summary>
    /// <exception cref="SegmentUnavailableException">The copy does not tell all of its log.</exception>
    public Task StepAsync()
    {
        End = Next!.Value.End;
        return ReadAsync();
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _entries.DisposeAsync();

    private async Task ReadAsync()
    {
        Next = null;
        while (_chainEnd is null || _chainEnd < validEnd)
        {
            if (!await _entries.MoveNextAsync().ConfigureAwait(false))
            {
                throw CutShort($"ends at {new Lsn(_chainEnd ?? 0)} instead of {new Lsn(validEnd)}");
            }

            var entry = _entries.Current;
            if (_chainEnd is { } end ? entry.PrevEnd != end : entry.PrevEnd > from)
            {
                throw CutShort($"has nothing between {new Lsn(_chainEnd ?? from)} and {new Lsn(entry.PrevEnd)}");
            }

            if (_chainEnd is null)
            {
                End = entry.PrevEnd;
            }

            _chainEnd = entry.End;
            if (!entry.Kind.EndsRecord())
            {
                continue;
            }

            if (entry.End > from)
            {
                Next = entry;
                return;
            }

            (End, StartOfLast) = (entry.End, entry.End == from ? entry.Start : 0);
        }

        if (_chainEnd > validEnd)
        {
            throw CutShort($"has no entry that ends at {new Lsn(validEnd)}");
        }
    }

    private SegmentUnavailableException CutShort(string what) => new(source, $"the WAL that it reports {what}");
}

namespace Redoubt.Archive;

/// <summary>The ranges of a group's log that an archive holds, regardless of object boundaries. Cold objects do not count.</summary>
public sealed class LogCoverage
{
    private readonly List<LogObject> _spans = [];
    private readonly List<LogObject> _cold = [];

    /// <summary>Pieces that are listed, but are in a cold tier.</summary>
    public IReadOnlyList<LogObject> Cold => _cold;

    /// <summary>Pieces must be added in the order of their names.</summary>
    public void Add(LogObject piece, bool isCold)
    {
        if (isCold)
        {
            _cold.Add(piece);
            return;
        }

        while (_spans is [.., var last] && piece.From <= last.To)
        {
            piece = Join(last, piece);
            _spans.RemoveAt(_spans.Count - 1);
        }

        _spans.Add(piece);
    }

    /// <summary>Returns the unbroken range of the log that contains a position, or only the position if no range does.</summary>
    /// <param name="position">Its <see cref="LogObject.To"/> is the end of an entry.</param>
    public LogObject Around(LogObject position) =>
        _spans.Where(span => span.From <= position.To && position.To <= span.To).Aggregate(position, Join);

    /// <summary>Whether the readable pieces hold everything that this piece holds.</summary>
    public bool Covers(LogObject piece) => _spans.Exists(span => span.From <= piece.From && span.To >= piece.To && span.At >= piece.At);

    /// <summary>The gaps after a position, in order: the log before each, and where the gap ends.</summary>
    /// <param name="position">Its <see cref="LogObject.To"/> is the end of an entry.</param>
    /// <param name="end">The log is known to have been archived up to here; 0: not known.</param>
    public IEnumerable<(LogObject Before, ulong To)> GapsAfter(LogObject position, ulong end)
    {
        var before = Around(position);
        foreach (var span in _spans.Where(span => span.From > position.To))
        {
            yield return (before, span.From);
            before = Join(before, span);
        }

        end = Math.Max(end, _cold.Count == 0 ? 0 : _cold[^1].To);
        if (end > before.To)
        {
            yield return (before, end);
        }
    }

    private static LogObject Join(LogObject a, LogObject b) =>
        new(a.Group, Math.Min(a.From, b.From), Math.Max(a.To, b.To), Math.Max(a.At, b.At), Math.Max(a.Time, b.Time));
}

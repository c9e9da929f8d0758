using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>Selects the commits that match a <see cref="ListTransactionsRequest"/>.</summary>
internal sealed class TransactionFilter(ListTransactionsRequest request, ulong upTo)
{
    private readonly long _since = request.HasSince ? request.Since : long.MinValue;
    private readonly long _until = request.HasUntil ? request.Until : long.MaxValue;
    private readonly long _minRows = (long)Math.Min(request.MinRows, long.MaxValue);
    private readonly HashSet<ulong> _databases = [.. request.Databases.Select(oid => (ulong)oid)];
    private readonly HashSet<RelFileLocator> _files = [.. request.Files.Select(file => file.ToLocator())];
    private readonly HashSet<RelFileLocator> _ignored = [.. request.Ignored.Select(file => file.ToLocator())];

    /// <summary>Returns the test for a summary's endings, or null if its head shows that none can match.</summary>
    public Predicate<EndingReader>? For(Summary summary)
    {
        if (!summary.Overlaps(request.After, upTo) || summary.MaxTime < _since || summary.MinTime > _until
            || (request.Undoes != 0 && !summary.HasUndos) || (request.OnlyPartial && !summary.HasPartials)
            || (_databases.Count > 0 && !summary.HasDrops && !summary.LastCommits.Keys.Any(oid => _databases.Contains(oid))))
        {
            return null;
        }

        bool[] wanted = [.. summary.Files.Select(file => _files.Contains(file.File))];
        bool[] counted = [.. summary.Files.Select(file => !_ignored.Contains(file.File))];
        long most = Math.Min(summary.MaxRows, summary.Files.Where((_, index) => counted[index]).Sum(file => file.MaxRows));
        return (_files.Count > 0 && !wanted.Contains(true)) || !IsEnough(most, summary.HasDrops || summary.HasPartials, summary.HasUndos)
            ? null
            : entry => Passes(entry, wanted, counted);
    }

    /// <summary>A minimum never hides a drop or a partial transaction, because their row counts are unknown.</summary>
    private bool IsEnough(long rows, bool isUncounted, bool isUndo) => isUncounted || (rows >= _minRows && (rows > 0 || isUndo));

    private bool Passes(EndingReader entry, bool[] wanted, bool[] counted)
    {
        if (!entry.IsCommit || entry.End <= request.After || entry.End > upTo || entry.Time < _since || entry.Time > _until)
        {
            return false;
        }

        long rows = 0;
        bool hasFile = _files.Count == 0;
        foreach (var (file, inserted, updated, deleted) in entry.Rows)
        {
            rows += counted[file] ? inserted + updated + deleted : 0;
            hasFile |= wanted[file];
        }

        foreach (ulong file in entry.Dropped)
        {
            hasFile |= wanted[file];
        }

        return hasFile && IsEnough(rows, entry.Dropped.Count + entry.DroppedDatabases.Count > 0 || entry.IsPartial, entry.Undoes.Count > 0)
            && (request.Undoes == 0 || entry.Undoes.Contains(request.Undoes)) && (entry.IsPartial || !request.OnlyPartial)
            && (_databases.Count == 0 || _databases.Contains(entry.Database) || _databases.Overlaps(entry.DroppedDatabases));
    }
}

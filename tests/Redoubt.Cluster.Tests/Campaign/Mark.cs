using Redoubt.Wal;

namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>A point in a database's history, and the bounds that its clients knew at that time.</summary>
internal sealed class Mark(Ledger ledger, Lsn lsn, long[] least, long[] most)
{
    private long[] _least = least, _most = most;

    public Lsn Lsn => lsn;

    /// <summary>Marks the end of the flushed WAL.</summary>
    public static async Task<Mark> TakeAsync(LedgerDatabase database, Ledger ledger)
    {
        long[] least = ledger.Acknowledged;
        var lsn = Lsn.Parse(await database.SqlAsync("SELECT pg_current_wal_flush_lsn()::text"));
        return new Mark(ledger, lsn, least, ledger.Attempted);
    }

    /// <summary>Judges a view of this point. Every later view of it must be the same.</summary>
    public void Judge(Observation seen)
    {
        ledger.Judge(seen, _least, _most);
        _least = _most = seen.Counts;
    }
}

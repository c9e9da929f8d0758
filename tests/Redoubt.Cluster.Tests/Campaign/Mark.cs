using Redoubt.Local.Clusters;
using Redoubt.Wal;

namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>A point in a volume's history, and the bounds that its clients knew at that time.</summary>
internal sealed class Mark(ClusterSpec cluster, Ledger ledger, long[] least, long[] most)
{
    private long[] _least = least, _most = most;

    public Guid Volume => cluster.Volume;

    public int Postgres => cluster.Postgres;

    /// <summary>Not set for a snapshot, which is found by its name.</summary>
    public Lsn Lsn { get; private init; }

    /// <summary>Marks the end of the flushed WAL.</summary>
    public static async Task<Mark> TakeAsync(Subject subject)
    {
        long[] least = subject.Ledger.Acknowledged;
        var lsn = Lsn.Parse(await subject.Gateway.SqlAsync("SELECT pg_current_wal_flush_lsn()::text"));
        return new Mark(subject.Spec, subject.Ledger, least, subject.Ledger.Attempted) { Lsn = lsn };
    }

    /// <summary>Judges a view of this point. Every later view of it must be the same.</summary>
    public void Judge(Observation seen)
    {
        ledger.Judge(seen, _least, _most);
        _least = _most = seen.Counts;
    }
}

namespace Redoubt.Storage.Pages.Garbage;

/// <summary>A count of rows whose LSNs lie from <paramref name="First"/> to <paramref name="Last"/>.</summary>
internal readonly record struct Backlog(long Rows, ulong First, ulong Last)
{
    /// <summary>The share of one of two parts. Either may have any of the LSNs.</summary>
    public Backlog Half => this with { Rows = (Rows + 1) / 2 };

    public Backlog With(ulong lsn) => With(new Backlog(1, lsn, lsn));

    public Backlog With(in Backlog other) => (Rows, other.Rows) switch
    {
        (0, _) => other,
        (_, 0) => this,
        _ => new Backlog(Rows + other.Rows, Math.Min(First, other.First), Math.Max(Last, other.Last)),
    };

    /// <summary>An estimate of the rows at or below an LSN. It is 0 only if there is none.</summary>
    public double UpTo(ulong lsn) =>
        Rows == 0 || lsn < First ? 0 : Math.Max(1, Rows * ((Math.Min(lsn, Last) - First + 1.0) / (Last - First + 1.0)));

    /// <summary>Whether any of some ascending LSNs lies among the rows'.</summary>
    public bool Spans(ulong[] points)
    {
        int found = Array.BinarySearch(points, First), next = found < 0 ? ~found : found;
        return Rows > 0 && next < points.Length && points[next] <= Last;
    }
}

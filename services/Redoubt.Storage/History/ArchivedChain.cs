namespace Redoubt.Storage.History;

/// <summary>The unbroken sequence of summaries from a base backup on, which one query reads.</summary>
internal sealed class ArchivedChain(SummaryObjects objects, ChainStart start, DurableWal wal, CancellationToken cancellation) : ISummaries
{
    private Dictionary<ulong, SummaryName>? _byEnd;

    public ChainStart Start => start;

    public DurableWal Wal => wal;

    /// <summary>The summaries that the archive has, oldest first.</summary>
    public List<SummaryName> Stored { get; } = [];

    /// <summary>The newer summaries, which are only in memory.</summary>
    public List<Summary> Recent { get; } = [];

    public ulong End => Recent is [.., var last] ? last.To : Math.Max(start.At, Stored.LastOrDefault().To);

    /// <summary>The heads of all summaries, fetched at first use.</summary>
    public List<Summary> Heads => field ??= [.. objects.Heads(Stored, cancellation), .. Recent];

    public TransactionQueries Queries => new(this, Heads, cancellation);

    public byte[] Read(Summary summary, SummarySection section) => summary.Sections?[(int)section]
        ?? objects.Read((_byEnd ??= Stored.ToDictionary(name => name.To))[summary.To], section, cancellation);

    /// <summary>Makes the summary from <see cref="End"/> up to an LSN.</summary>
    public Summary Summarize(ulong to)
    {
        var open = (Recent, Stored) switch
        {
            ([.., var last], _) => OpenTransactions.Read(Read(last, SummarySection.Open)),
            (_, [.., var last]) => OpenTransactions.Read(objects.Read(last, SummarySection.Open, cancellation)),
            _ => start.Open(cancellation),
        };
        var builder = new SummaryBuilder(wal.Version, End, to, open);
        wal.Read(End, to, builder, cancellation);
        return builder.Finish();
    }
}

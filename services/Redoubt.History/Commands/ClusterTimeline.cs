using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Past;
using Redoubt.History.Servers;
using Redoubt.History.Undo;

namespace Redoubt.History.Commands;

/// <summary>Reads one database's history from storage. The context closes the states that were opened last.</summary>
/// <param name="database">Its OID; 0 for a transaction that wrote in no database, so that any will do.</param>
internal sealed class ClusterTimeline(HistoryContext context, uint database) : ITimeline
{
    private PastServer[] _open = [];

    public Task<Commit?> WriterAsync(uint xmin, CancellationToken cancellation) => context.Log.WriterAsync(xmin, cancellation);

    public Task<IReadOnlyList<Commit>> MarkedAsync(ulong mark, Commit commit, CancellationToken cancellation) =>
        context.Log.MarkedAsync(mark, commit, cancellation);

    public Task<ChangedBlocks> ChangedAsync(ulong after, ulong upTo, CancellationToken cancellation) =>
        context.Log.ChangedByAsync(database, after, upTo, cancellation);

    public async Task<(Database Before, Database After)> OpenAsync(Interval interval, CancellationToken cancellation)
    {
        await Task.WhenAll(_open.Select(server => server.DisposeAsync().AsTask()));
        var (before, after) = await context.Past.OpenBothAsync(
            new HistoryPoint { Lsn = interval.From }, new HistoryPoint { Lsn = interval.To }, cancellation);
        _open = [before, after];
        return (await InAsync(before, cancellation), await InAsync(after, cancellation));
    }

    public async Task<Database> InAsync(PastServer server, CancellationToken cancellation) => database == 0
        ? server.AnyDatabase
        : server.Database((await server.DatabasesAsync(cancellation)).FirstOrDefault(each => each.Oid == database).Name
            ?? throw HistoryException.WithRemedies("The transaction's database has been dropped since."));
}

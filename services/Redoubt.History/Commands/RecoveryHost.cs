using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Listing;
using Redoubt.History.Past;
using Redoubt.History.Recovery;
using Redoubt.History.Servers;
using Redoubt.Protocol.V1;
using Redoubt.Wal;
using Database = Redoubt.History.Servers.Database;

namespace Redoubt.History.Commands;

/// <summary>Gives a recovery access to the cluster's history and snapshots. The context closes the states that it opens.</summary>
/// <param name="past">The state that is recovered from.</param>
/// <param name="database">The OID of its database.</param>
/// <param name="name">The database's name in that state.</param>
internal sealed class RecoveryHost(HistoryContext context, PastServer past, uint database, string name) : IRecoveryHost
{
    private PastServer? _later;
    private CatalogReader? _catalog;
    private Task<ulong?>? _beforeDrop;
    private Database? _present;

    public ulong SourceLsn => past.SourceVolume == context.Log.Copies.Root ? past.Lsn : 0;

    /// <summary>The point for advice. A time such as "1 hour ago" would drift, and the plugin has its own names for snapshots.</summary>
    private HistoryRequest Point => context.Request switch
    {
        { Xid: { } xid } request => Remedy.Beside(request) with { Xid = xid },
        { From: { Snapshot: not null, Time: null }, Command: not HistoryPod.Command } request =>
            Remedy.Beside(request) with { From = request.From, Database = name },
        var request => Remedy.Beside(request) with { From = new HistoryPoint { Lsn = past.Lsn }, Database = name },
    };

    public Remedy Recovery(IEnumerable<string> tables, bool replace) => Remedy.Recover(Point, RecoveryScope.Table, [.. tables], replace);

    /// <summary>The commands that give a copy of what the request names, the smallest first.</summary>
    public IEnumerable<Remedy> Copies()
    {
        var request = context.Request;
        if (request is { Scope: not RecoveryScope.Database, As: null, Recovered: [var only] })
        {
            yield return Remedy.Copy(Point, request.Scope, only, past.Lsn);
        }

        yield return Remedy.Copy(Point, RecoveryScope.Database, name, past.Lsn);
        yield return Remedy.Branch(Point, past.Lsn);
    }

    public Task<string> KeepPresentAsync(CancellationToken cancellation) => context.KeepPresentAsync(cancellation);

    public async Task<bool> WasGoneBeforeAsync(uint table, uint xmin, CancellationToken cancellation)
    {
        if (await context.Log.WriterAsync(xmin, cancellation) is not { } commit)
        {
            return false;
        }

        try
        {
            await using var session = await past.Database(name).OpenAsync(cancellation);
            var catalog = new CatalogReader(context.Log.Copies, (PgVersion)session.PostgreSqlVersion.Major, database);
            return commit.Xid == context.Request.Xid
                || (await catalog.ReadAsync(commit.End - 1, new TableKeys([], [table]), cancellation)).WithOid(table) is null;
        }
        catch (PastGoneException)
        {
            return false;
        }
    }

    public async Task<(Database State, FileId? Next)?> LastStateAsync(uint sequence, FileId file, CancellationToken cancellation)
    {
        var request = new ListTransactionsRequest
        {
            Root = context.Log.Copies.Root,
            After = past.Lsn,
            Limit = 1,
            Files = { new RelationFile { Spc = file.Tablespace, Db = database, Rel = file.Number } },
        };
        try
        {
            var found = await context.Log.Copies.AskAsync((to, with) => to.ListTransactionsAsync(request, with), cancellation);
            if (found.Transactions is not [var drop])
            {
                return context.Request.Scope == RecoveryScope.Database ? (await LastOfDatabaseAsync(cancellation), null) : null;
            }

            var state = await StateAsync(drop.End - 1, cancellation);
            if (_catalog is null)
            {
                await using var session = await state.OpenAsync(cancellation);
                _catalog = new(context.Log.Copies, (PgVersion)session.PostgreSqlVersion.Major, database, withSequences: true);
            }

            var next = (await _catalog.ReadAsync(drop.End, new TableKeys([], [sequence]), cancellation)).WithOid(sequence);
            return (state, next is null ? null : new FileId(next.File.SpcOid, next.File.RelNumber));
        }
        catch (Exception e) when (e is PastGoneException or HistoryException)
        {
            return null;
        }
    }

    /// <summary>The database's last state before it was dropped, or the live database if it was not dropped.</summary>
    private async Task<Database> LastOfDatabaseAsync(CancellationToken cancellation)
    {
        _beforeDrop ??= DatabaseDrops.LastAsync(context.Log.Copies, database, past.Lsn, cancellation);
        if (await _beforeDrop is { } lsn)
        {
            return await StateAsync(lsn, cancellation);
        }

        return _present ??= await context.Live.FindAsync(database, cancellation);
    }

    private async Task<Database> StateAsync(ulong lsn, CancellationToken cancellation)
    {
        var server = await OpenAsync(lsn, cancellation);
        return server.Database((await server.DatabasesAsync(cancellation)).First(each => each.Oid == database).Name);
    }

    /// <summary>At most one more server runs at a time.</summary>
    private async Task<PastServer> OpenAsync(ulong lsn, CancellationToken cancellation)
    {
        if (lsn == past.Lsn)
        {
            return past;
        }

        if (_later is { } other && other.Lsn != lsn)
        {
            _later = null;
            await other.DisposeAsync();
        }

        return _later ??= await context.Past.OpenAsync(new() { Lsn = lsn }, cancellation);
    }
}

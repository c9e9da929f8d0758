using System.Text;
using Npgsql;
using Redoubt.Control.History;
using Redoubt.Control.Values;
using Redoubt.History.Changes;
using Redoubt.History.Listing;
using Redoubt.History.Past;
using Redoubt.History.Recovery;
using Redoubt.History.Recovery.Scopes;
using Redoubt.History.Servers;

namespace Redoubt.History.Commands;

/// <summary>Runs <c>recover table</c>, <c>recover schema</c> and <c>recover database</c>.</summary>
internal static class RecoverCommand
{
    public static async Task<int> RunAsync(HistoryContext context, CancellationToken cancellation)
    {
        var request = context.Request;
        bool isDatabase = request.Scope == RecoveryScope.Database;
        string? named = isDatabase ? request.Recovered[0] : request.Database;
        if (request.Database is not null && request.Database != named)
        {
            throw new HistoryException(
                "--database names another database than the one to recover", "leave it out, or use --as for a copy.");
        }

        var commit = request.Xid is { } xid ? await context.Log.FindAsync(xid, cancellation) : null;
        var point = commit is null ? request.From ?? new HistoryPoint() : new HistoryPoint { Lsn = commit.End - 1 };
        await using var past = await (isDatabase
            ? OpenWithAsync(context, point, named!, cancellation) : context.Past.OpenAsync(point, cancellation));

        // The transaction does not tell which database to recover, because DROP DATABASE runs in another database.
        var (oid, name) = await ChooseDatabaseAsync(context, past, isDatabase ? null : commit, named, cancellation);
        var host = new RecoveryHost(context, past, oid, name);
        try
        {
            return await RecoverAsync(context, past, (oid, name), host, cancellation);
        }
        catch (HistoryException e) when (e.Remedies is not null)
        {
            throw e.Or(host.Copies());
        }
    }

    private static async Task<int> RecoverAsync(
        HistoryContext context, PastServer past, (uint Oid, string Name) source, RecoveryHost host, CancellationToken cancellation)
    {
        var request = context.Request;
        var (oid, name) = source;
        bool isDatabase = request.Scope == RecoveryScope.Database;
        var live = await (isDatabase ? context.Live.BesideAsync(name, cancellation) : context.Live.FindAsync(oid, cancellation));
        string lsn = $"{past.Lsn >> 32:X}/{(uint)past.Lsn:X}";
        context.Terminal.Notes.WriteLine(
            $"Recovering {string.Join(", ", request.Recovered.Select(UserText.Quote))} as of {lsn}.");
        var report = await (isDatabase
            ? DatabaseRecovery.RunAsync(past.Database(name), live, request, host, cancellation)
            : RecoveryRun.RunAsync(past.Database(name), live, request, host, cancellation));
        string database = isDatabase ? report.Target : live.Name;
        string place = (request.Branch is null ? "" : $" --branch {UserText.ShellWord(request.Branch)}")
            + (live.Name == context.DefaultDatabase ? "" : $" --database {UserText.ShellWord(live.Name)}");
        if (report.WayBack is not null && place.Length > 0)
        {
            // Without these options, the advised command would mean a table of that name in the cluster or in the application's database.
            report.WayBack += $" Give{place} with it.";
        }

        // The recovery is committed, so it is reported even after an interrupt.
        await context.Terminal.Output.WriteAsync(
            request.Output == HistoryOutput.Json
                ? RecoveryOutput.Json(report, database, lsn) : Encoding.UTF8.GetBytes(RecoveryOutput.Text(report, database)),
            CancellationToken.None);
        await context.Terminal.Output.FlushAsync(CancellationToken.None);
        return 0;
    }

    /// <summary>Opens the state at a point. If the database is being dropped there, it opens the state before the drop.</summary>
    private static async Task<PastServer> OpenWithAsync(
        HistoryContext context, HistoryPoint point, string database, CancellationToken cancellation)
    {
        if (point.Lsn is not { } lsn || context.Request.Xid is null)
        {
            var past = await context.Past.OpenAsync(point, cancellation);
            if ((await past.DatabasesAsync(cancellation)).Any(each => each.Name == database))
            {
                return past;
            }

            lsn = past.Lsn;
            await past.DisposeAsync();
        }

        try
        {
            point = new HistoryPoint { Lsn = await DatabaseDrops.BeforeAsync(context.Log.Copies, database, lsn, cancellation) };
        }
        catch (PastGoneException)
        {
            // The original point is used. Opening it fails, or the caller finds that it lacks the database.
        }

        return await context.Past.OpenAsync(point, cancellation);
    }

    /// <summary>Chooses the transaction's database, else the named one, else the default one, else the only one with the object.</summary>
    private static async Task<(uint Oid, string Name)> ChooseDatabaseAsync(
        HistoryContext context, PastServer past, Commit? commit, string? named, CancellationToken cancellation)
    {
        var request = context.Request;
        string sought = $"{(request.Scope == RecoveryScope.Schema ? "schema" : "table")} {request.Recovered[0]}";
        var all = (await past.DatabasesAsync(cancellation)).ToList();
        if (commit is not null && all.Find(database => database.Oid == commit.DatabaseOid) is { Name: not null } its)
        {
            return named is null || named == its.Name ? its : throw new HistoryException(
                $"Transaction {commit.Xid} ran in database {UserText.Quote(its.Name)}", "leave out --database, or give a point with --at.");
        }

        if (named is not null)
        {
            return all.Find(database => database.Name == named) is { Name: not null } found ? found : throw new HistoryException(
                $"There was no database {UserText.Quote(named)} at that point", $"give one of {Names(all)}.");
        }

        var usual = all.FindAll(database => database.Name == context.DefaultDatabase);
        if (usual.Count == 1 && await HasAsync(past.Database(usual[0].Name), request, cancellation))
        {
            return usual[0];
        }

        List<(uint Oid, string Name)> holders = [];
        foreach (var database in all.Except(usual))
        {
            if (await HasAsync(past.Database(database.Name), request, cancellation))
            {
                holders.Add(database);
            }
        }

        if (holders.Count > 1)
        {
            throw new HistoryException($"The databases {Names(holders)} each had a {sought}", "choose one with --database.");
        }

        // The default database may still have the object under a later name.
        var candidates = holders.Count > 0 ? holders : usual;
        return candidates is [var only] ? only : throw new HistoryException(
            $"No database had a {sought} at that point", $"{request.Advice("history")} shows when it was created or dropped.");
    }

    private static async Task<bool> HasAsync(Database past, HistoryRequest request, CancellationToken cancellation)
    {
        await using var session = await past.OpenAsync(cancellation);
        try
        {
            return await (request.Scope == RecoveryScope.Schema
                ? SchemaScope.HasAsync(session, request.Recovered[0], cancellation)
                : TableScope.HasAsync(session, request.Recovered[0], cancellation));
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UntranslatableCharacter)
        {
            return false; // its encoding has no such name
        }
    }

    private static string Names(IEnumerable<(uint Oid, string Name)> databases) =>
        string.Join(", ", databases.Select(database => UserText.Quote(database.Name)));
}

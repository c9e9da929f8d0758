using System.Text;
using Redoubt.Control.History;
using Redoubt.Control.Values;
using Redoubt.History.Changes;
using Redoubt.History.Past;
using Redoubt.History.Recovery;
using Redoubt.History.Servers;

namespace Redoubt.History.Commands;

/// <summary><c>recover table</c>.</summary>
internal static class RecoverCommand
{
    public static async Task<int> RunAsync(HistoryContext context, CancellationToken cancellation)
    {
        var request = context.Request;
        var commit = request.Xid is { } xid ? await context.Log.FindAsync(xid, cancellation) : null;
        var point = commit is null ? request.From ?? new HistoryPoint() : new HistoryPoint { Lsn = commit.End - 1 };
        await using var past = await context.Past.OpenAsync(point, cancellation);
        var (oid, name) = await ChooseDatabaseAsync(context, past, commit, cancellation);
        var live = await context.LiveAsync(oid, cancellation);
        string lsn = $"{past.Lsn >> 32:X}/{(uint)past.Lsn:X}";
        await context.Terminal.Notes.WriteLineAsync($"Recovering {UserText.Quote(request.Table!)} as it was at {lsn}.");
        var report = await TableRecovery.RunAsync(past.Database(name), live, request, new RecoveryHost(context, past, oid), cancellation);
        if (report.WayBack is not null && live.Name != context.DefaultDatabase)
        {
            // Without it, a table of that name in the application's database would be replaced.
            report.WayBack += $" Give --database {UserText.Quote(live.Name)} with it.";
        }

        // It is committed, so it is reported even after an interrupt.
        await context.Terminal.Output.WriteAsync(
            request.Output == HistoryOutput.Json
                ? RecoveryOutput.Json(report, live.Name, lsn) : Encoding.UTF8.GetBytes(RecoveryOutput.Text(report, live.Name)),
            CancellationToken.None);
        await context.Terminal.Output.FlushAsync(CancellationToken.None);
        return 0;
    }

    /// <summary>The transaction's, or the one that is named, or the default one, or the only one that had the table.</summary>
    private static async Task<(uint Oid, string Name)> ChooseDatabaseAsync(
        HistoryContext context, PastServer past, Commit? commit, CancellationToken cancellation)
    {
        var (table, named) = (context.Request.Table!, context.Request.Database);
        var all = (await past.DatabasesAsync(cancellation)).ToList();
        if (commit is not null && all.Find(database => database.Oid == commit.DatabaseOid) is { Name: not null } its)
        {
            return named is null || named == its.Name ? its : throw new HistoryException(
                $"Transaction {commit.Xid} ran in database {UserText.Quote(its.Name)}; leave out --database, or give a point with --at.");
        }

        if (named is not null)
        {
            return all.Find(database => database.Name == named) is { Name: not null } found ? found : throw new HistoryException(
                $"There was no database {UserText.Quote(named)} at that point; give one of {Names(all)}.");
        }

        var usual = all.FindAll(database => database.Name == context.DefaultDatabase);
        if (usual.Count == 1 && await TableRecovery.HasAsync(past.Database(usual[0].Name), table, cancellation))
        {
            return usual[0];
        }

        List<(uint Oid, string Name)> holders = [];
        foreach (var database in all.Except(usual))
        {
            holders.AddRange(await TableRecovery.HasAsync(past.Database(database.Name), table, cancellation) ? [database] : []);
        }

        // The default database may still have it under a later name.
        return (holders.Count > 0 ? holders : usual) is [var only] ? only : throw new HistoryException(holders.Count > 0
            ? $"The databases {Names(holders)} each had a table {table}; choose one with --database."
            : $"No database had a table {table} at that point; {context.Request.Advice("history")} shows when it was created or dropped.");
    }

    private static string Names(IEnumerable<(uint Oid, string Name)> databases) =>
        string.Join(", ", databases.Select(database => UserText.Quote(database.Name)));
}

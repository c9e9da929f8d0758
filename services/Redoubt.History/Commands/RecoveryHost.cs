using Redoubt.History.Changes;
using Redoubt.History.Past;
using Redoubt.History.Recovery;
using Redoubt.History.Servers;
using Redoubt.Protocol.V1;
using Database = Redoubt.History.Servers.Database;

namespace Redoubt.History.Commands;

/// <summary>The cluster as a recovery sees it. The context closes the states that it opens.</summary>
/// <param name="context">Of the command.</param>
/// <param name="past">The state that the table comes from.</param>
/// <param name="database">The OID of its database.</param>
internal sealed class RecoveryHost(HistoryContext context, PastServer past, uint database) : IRecoveryHost
{
    private readonly Dictionary<ulong, PastServer> _states = new() { [past.Lsn] = past };

    public Task<string> KeepPresentAsync(CancellationToken cancellation) => context.KeepPresentAsync(cancellation);

    public async Task<Database?> BeforeDropAsync(FileId file, CancellationToken cancellation)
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
                return null;
            }

            if (!_states.TryGetValue(drop.End - 1, out var state))
            {
                _states[drop.End - 1] = state = await context.Past.OpenAsync(new() { Lsn = drop.End - 1 }, cancellation);
            }

            return state.Database((await state.DatabasesAsync(cancellation)).First(each => each.Oid == database).Name);
        }
        catch (Exception e) when (e is PastGoneException or HistoryException)
        {
            return null;
        }
    }
}

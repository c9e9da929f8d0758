using Redoubt.History.Rows;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>DDL since the point that has changed which rows a replaced table shows, or what their values mean.</summary>
internal static class LaterDdl
{
    /// <summary>The rows of an attached partition would be deleted, and those of a detached one would exist twice.</summary>
    /// <exception cref="HistoryException">A table with rows exists in both states, and is a partition in only one.</exception>
    public static async Task RefuseMovedPartitionsAsync(Sessions sessions, Family then, Family now, CancellationToken cancellation)
    {
        if (now.Root.Kind != 'p')
        {
            return;
        }

        var attached = now.Members.Select(table => table.Oid).Where(oid => !then.Has(oid));
        var detached = then.Members.Select(table => table.Oid).Where(oid => !now.Has(oid) && then.Root.Oid == now.Root.Oid);
        var moves = new[] { (sessions.Past, attached, "attached to"), (sessions.Live, detached, "detached from") };
        foreach (var (outside, oids, verb) in moves)
        {
            foreach (var table in (await TableCatalog.ReadAsync(outside, oids, cancellation)).Values.Where(table => table.HasRows))
            {
                if (await outside.ScalarAsync<bool>($"SELECT EXISTS (TABLE {table.Sql})", cancellation, 0))
                {
                    throw new HistoryException($"Table {table.Display} has been {verb} {now.Root.Display} since, with its rows; "
                        + "recover each partition by itself, or a copy with --as NAME.");
                }
            }
        }
    }

    /// <summary>The conversion may be the very mistake that is repaired, so it is named and not refused.</summary>
    public static async Task<List<string>> ConversionsAsync(Sessions sessions, Family then, Family now, CancellationToken cancellation)
    {
        HashSet<string> columns = [];
        foreach (var (old, table) in then.Members.Join(now.Members, table => table.Oid, table => table.Oid, (old, table) => (old, table)))
        {
            var rewrite = await Rewrite.ReadAsync(sessions.Past, old, sessions.Live, table, cancellation);
            columns.UnionWith(rewrite.Unknown.Where(number => old.Column(number) is not null).Select(number => table.Column(number)!.Sql));
        }

        return [.. columns.Select(name => $"Column {name} of {now.Root.Display} has been altered since; no USING clause was repeated.")];
    }
}

using Redoubt.History.Rows;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>Refreshes recreated materialized views, and compares them with the past ones. PostgreSQL cannot load rows into them.</summary>
internal static class MaterializedViews
{
    /// <summary>Refreshes the views that were populated, in the order of the dump.</summary>
    public static async Task RefreshAsync(Sessions sessions, List<uint> views, RecoveryReport report, CancellationToken cancellation)
    {
        var past = await TableCatalog.ReadAsync(sessions.Past, views, cancellation);
        foreach (var view in views.Select(oid => past[oid]).Where(view => view.IsPopulated))
        {
            string[] refresh = ["SET LOCAL row_security = on", $"REFRESH MATERIALIZED VIEW {view.Sql}", "RESET row_security"];
            if (await sessions.Live.TryAsync(refresh, cancellation) is { } failure)
            {
                report.Notes.Add($"Materialized view {view.Display} has no data, because its refresh fails ({failure.MessageText}).");
            }
            else if (await RowLoad.ToNamesakeAsync(sessions, view, cancellation) is not { } same
                || !await same.IsEqualAsync(sessions, cancellation))
            {
                report.Notes.Add($"Materialized view {view.Display} was refreshed, and has other rows than at that point.");
            }
        }
    }
}

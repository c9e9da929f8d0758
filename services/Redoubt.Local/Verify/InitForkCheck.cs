namespace Redoubt.Local.Verify;

/// <summary>Finds unlogged indexes without an init fork's pages, which release 0.4.0 did not store for extensions such as bloom.</summary>
/// <remarks>An extension may need none, so this is a warning.</remarks>
internal static class InitForkCheck
{
    private const string What = "init forks";

    private const string Indexes =
        "SELECT oid, oid::regclass::text FROM pg_class WHERE relkind = 'i' AND relpersistence = 'u' AND relam >= 16384 ORDER BY 1";

    public static async Task RunAsync(CheckSession session, CancellationToken cancellation)
    {
        foreach (var (oid, name) in await session.ListAsync(Indexes, row => (row.GetFieldValue<uint>(0), row.GetString(1)), cancellation))
        {
            var error = await session.TryAsync(What, isUnlogged: true, () => CheckAsync(session, oid, name, cancellation), cancellation);
            if (error is not null)
            {
                session.Report.NotChecked.Add(What, error.MessageText);
            }
        }
    }

    private static async Task CheckAsync(CheckSession session, uint oid, string name, CancellationToken cancellation)
    {
        string sql = $"SELECT true WHERE pg_relation_size({oid}::regclass, 'init') = 0";
        if (await session.ListAsync(sql, row => row.GetBoolean(0), cancellation) is [true])
        {
            session.Report.Warning(
                $"unlogged index {name} in {session.Database} has an empty init fork, so it may not work after a crash",
                VerifyReport.Fix.Reindex(session.Database, name));
        }
    }
}

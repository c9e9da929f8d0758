using Redoubt.Compute.Postgres;
using Redoubt.Control.Values;

namespace Redoubt.Compute.Upgrades;

/// <summary>
/// Rebuilds the indexes that the new version would misread. It uses single-user mode, which runs no worker, admits no client, and can enter
/// a database that allows no connections. After a crash all the indexes are rebuilt again.
/// </summary>
internal static class IndexRebuild
{
    /// <summary>Rebuilds the indexes, database by database. No server may be running.</summary>
    /// <param name="rebuild">The OIDs of the indexes, by database.</param>
    /// <exception cref="UpgradeFailedException">An index cannot be built, as when values have become duplicates.</exception>
    public static async Task RunAsync(
        IReadOnlyDictionary<string, uint[]> rebuild,
        SingleUser singleUser,
        string data,
        IReadOnlyDictionary<string, string> environment,
        CancellationToken cancellation)
    {
        foreach (var (database, indexes) in rebuild)
        {
            // Indexes are named by OID, because single-user mode does not convert a name to the database's encoding.
            var commands = indexes.Select(
                oid => FormattableString.Invariant($"DO $$BEGIN EXECUTE 'REINDEX INDEX ' || {oid}::regclass; END$$"));
            try
            {
                await singleUser.RunAsync(data, [database], string.Concat(commands.Select(Sql.Command)), environment, cancellation);
            }
            catch (PostgresException e)
            {
                throw new UpgradeFailedException(
                    $"An index in database {UserText.Quote(database)} cannot be rebuilt; correct the rows or drop the index, "
                    + $"and upgrade again ({e.Message.TrimEnd('.')}).",
                    e);
            }
        }
    }
}

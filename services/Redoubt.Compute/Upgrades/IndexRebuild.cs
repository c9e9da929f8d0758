using Redoubt.Compute.Postgres;
using Redoubt.Control.Values;

namespace Redoubt.Compute.Upgrades;

/// <summary>
/// Rebuilds the indexes that the new version would misread. Single-user mode runs no worker, admits nobody, and also enters a database
/// that allows no connections. After a crash all of them are rebuilt again.
/// </summary>
internal static class IndexRebuild
{
    /// <summary>No server may run.</summary>
    /// <param name="rebuild">The OIDs of the indexes, by database.</param>
    /// <exception cref="UpgradeFailedException">One cannot be built, as with values that are now duplicates.</exception>
    public static async Task RunAsync(
        IReadOnlyDictionary<string, uint[]> rebuild,
        SingleUser singleUser,
        string data,
        IReadOnlyDictionary<string, string> environment,
        CancellationToken cancellation)
    {
        foreach (var (database, indexes) in rebuild)
        {
            // By OID, because single-user mode does not convert a name to the database's encoding.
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

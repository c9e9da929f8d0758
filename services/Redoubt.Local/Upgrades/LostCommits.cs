using Npgsql;
using Redoubt.Control.Upgrades;

namespace Redoubt.Local.Upgrades;

/// <summary>What a rollback loses, as the new primary has counted it.</summary>
/// <param name="Commits">Null: it does not answer.</param>
/// <param name="IsExact">False: there may be fewer.</param>
/// <param name="Subscriptions">Their names; null: there is none.</param>
internal sealed record LostCommits(long? Commits, bool IsExact = false, string? Subscriptions = null)
{
    private const int TimeoutSeconds = 60;

    public string Describe() => RollbackCost.Describe(Commits, IsExact, Subscriptions);

    /// <param name="session">A superuser's, not yet open. It is disposed of.</param>
    /// <param name="nextXid">The first transaction ID after the upgrade.</param>
    public static async Task<LostCommits> CountAsync(NpgsqlConnection session, long nextXid, CancellationToken cancellation)
    {
        try
        {
            await session.OpenAsync(cancellation);
            await using var command = new NpgsqlCommand(RollbackCost.Query(nextXid), session) { CommandTimeout = TimeoutSeconds };
            await using var row = await command.ExecuteReaderAsync(cancellation);
            _ = await row.ReadAsync(cancellation);
            return new LostCommits(row.GetInt64(0), row.GetBoolean(1), row.GetValue(2) as string);
        }
        catch (NpgsqlException)
        {
            return new LostCommits(Commits: null);
        }
        finally
        {
            await session.DisposeAsync();
        }
    }
}

namespace Redoubt.Compute.Postgres;

/// <summary>Counts the agent's sessions in one run of PostgreSQL, to tell them from others in <c>pg_stat_database</c>.</summary>
internal sealed class OwnSessions
{
    private long _count;

    /// <summary>Includes logins in progress, so it is never lower than PostgreSQL's count.</summary>
    public long Count => Volatile.Read(ref _count);

    /// <summary>The newest process of the sampler, which <c>pg_stat_activity</c> does not show.</summary>
    public int UnlistedPid { get; set; }

    public async Task<T> CountAsync<T>(Func<Task<T>> open)
    {
        Interlocked.Increment(ref _count);
        try
        {
            return await open().ConfigureAwait(false);
        }
        catch
        {
            Interlocked.Decrement(ref _count);
            throw;
        }
    }
}

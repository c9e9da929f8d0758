namespace Redoubt.Control.Replicas;

/// <summary>Drains a replica: waits between its last new client and its stop (docs/decisions/0182).</summary>
public static class ReplicaDrain
{
    /// <summary>
    /// SQL that counts the client sessions that a stop would interrupt, apart from the agent's. An idle session counts if it was busy
    /// within the last second, because it is then between two statements. A session without a state counts, because it is logging in.
    /// </summary>
    public const string BusySessions = """
        SELECT count(*) FROM pg_catalog.pg_stat_activity
         WHERE backend_type = 'client backend' AND pid <> pg_catalog.pg_backend_pid() AND application_name <> 'redoubt agent'
           AND (state IS DISTINCT FROM 'idle' OR state_change > pg_catalog.clock_timestamp() - interval '1 s')
        """;

    /// <summary>The longest wait, which is half of a pod's termination grace period.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Waits until no session is busy, and for <see cref="Limit"/> at most.</summary>
    /// <param name="settling">For how long new clients may still arrive.</param>
    /// <param name="busy">Asks <see cref="BusySessions"/>; null: the answer is not known, as at <c>max_connections</c>.</param>
    /// <returns>False when sessions may still be busy.</returns>
    public static async Task<bool> WaitAsync(
        TimeSpan settling, Func<CancellationToken, Task<long?>> busy, TimeProvider time, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(Limit, time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            await Task.Delay(settling, time, end.Token).ConfigureAwait(false);
            while (await busy(end.Token).WaitAsync(end.Token).ConfigureAwait(false) != 0)
            {
                await Task.Delay(Pause, time, end.Token).ConfigureAwait(false);
            }

            return true;
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            return false;
        }
    }
}

namespace Redoubt.Compute.Sampling;

/// <summary>Finds, for each session that waits for a lock, the session at the head of its chain.</summary>
internal static class LockChains
{
    /// <summary>Each call of <c>pg_blocking_pids</c> stops the lock manager briefly, and takes longer the longer the queue is.</summary>
    private const int MostAsked = 16;

    private const int MostRounds = 8;

    /// <summary>Waiters that are not asked about share the answers for those with the same statement and wait.</summary>
    /// <param name="rows">The sample by PID.</param>
    /// <param name="alike">The waiters, grouped by statement and wait.</param>
    /// <returns>A head of 0 is a prepared transaction. A waiter that has got its lock meanwhile is left out.</returns>
    public static async Task<List<(SessionRow Waiter, int Head)>> FindAsync(
        SamplingSession session, Dictionary<int, SessionRow> rows, List<SessionRow[]> alike, CancellationToken stop)
    {
        alike.ForEach(group => Random.Shared.Shuffle(group));
        var ask = alike.OrderByDescending(group => group.Length).SelectMany(group => group.Index()).OrderBy(w => w.Index)
            .Take(MostAsked).Select(w => w.Item.Pid).ToHashSet();
        Dictionary<int, int?> next = [];
        for (int round = 0; round < MostRounds && ask.Count > 0; round++)
        {
            foreach (var (pid, blockers) in await session.BlockersAsync(ask, stop).ConfigureAwait(false))
            {
                next[pid] = blockers.Length == 0 ? null : blockers.MinBy(b => !Waits(b) ? 0 : next.ContainsKey(b) ? 1 : 2);
            }

            ask = [.. next.Values.OfType<int>().Where(pid => Waits(pid) && !next.ContainsKey(pid))];
        }

        List<(SessionRow Waiter, int Head)> found = [];
        foreach (var group in alike)
        {
            int?[] heads = [.. group.Where(w => next.ContainsKey(w.Pid)).Select(w => HeadOf(w.Pid))];
            for (int i = 0; i < group.Length && heads.Length > 0; i++)
            {
                if (heads[i % heads.Length] is { } head)
                {
                    found.Add((group[i], head));
                }
            }
        }

        return found;

        bool Waits(int pid) => rows.GetValueOrDefault(pid)?.WaitType == "Lock";

        // Follows the chain to its end. A deadlock is a cycle and has no end, so there the direct blocker is returned.
        int? HeadOf(int waiter)
        {
            int? head = next[waiter];
            for (int steps = 0; head is { } pid && next.GetValueOrDefault(pid) is { } further; steps++)
            {
                if (steps == next.Count)
                {
                    return next[waiter];
                }

                head = further;
            }

            return head;
        }
    }
}

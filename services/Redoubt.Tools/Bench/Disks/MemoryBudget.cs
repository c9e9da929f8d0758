using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench.Disks;

/// <summary>The memory that every server of both sides has: for its processes, its shared buffers and its file cache together.</summary>
/// <param name="RedoubtPercent">The share of it that is <c>shared_buffers</c> on Redoubt's compute.</param>
/// <param name="StockPercent">The same on each stock server.</param>
internal sealed record MemoryBudget(int RedoubtPercent, int StockPercent)
{
    public const int TotalMiB = 640, UsualPercent = 40, MostPercent = 90;

    public int RedoubtBuffersMiB => TotalMiB * RedoubtPercent / 100;

    public int StockBuffersMiB => TotalMiB * StockPercent / 100;

    public string Note => $"Each server has {TotalMiB} MiB for its processes, shared buffers and file cache. "
        + $"shared_buffers is {RedoubtBuffersMiB} MiB on Redoubt, and {StockBuffersMiB} MiB on stock.";

    /// <summary>Limits the servers of a side, and runs its work.</summary>
    /// <param name="side">Its PostgreSQL has just started: a buffer counts for the cgroup of the process that touches it first.</param>
    /// <exception cref="CliException">A server has run out of memory or has restarted.</exception>
    public async Task<T> WithinAsync<T>(IBenchSide side, Func<Task<T>> work)
    {
        var servers = await side.ProcessesAsync();
        int buffersMiB = side is StockCluster ? StockBuffersMiB : RedoubtBuffersMiB;
        side.Disks.LimitMemory(servers, TotalMiB, server => server.Role("") == Roles.Storage ? 0 : buffersMiB);
        T result;
        try
        {
            result = await work();
        }
        catch (Exception e) when (e is not OperationCanceledException && side.Disks.HasRunOutOfMemory)
        {
            throw OutOfMemory(side);
        }

        if (side.Disks.HasRunOutOfMemory)
        {
            throw OutOfMemory(side);
        }

        // A restarted server would run outside its cgroup, so the process ids must be the same as before.
        if (!(await side.ProcessesAsync()).Select(server => server.Pid).SequenceEqual(servers.Select(server => server.Pid)))
        {
            throw new CliException($"A server of {side.Name} has restarted, and so has escaped its limits", "repeat the run.");
        }

        return result;
    }

    private static CliException OutOfMemory(IBenchSide side) =>
        new($"A server of {side.Name} has run out of its {TotalMiB} MiB of memory; lower --buffers-percent or --clients.");
}

using System.Diagnostics;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench.Cold;

/// <summary>pgbench's accounts, loaded once for all parts that want the same size.</summary>
internal sealed class AccountsTable(BenchCluster cluster, Action<string> say)
{
    /// <summary>Rows for each unit of pgbench's scale.</summary>
    public const long RowsOfScale = 100_000;

    /// <summary>MiB of table pages for each unit of the scale, at a fill factor of 100.</summary>
    public const double HeapMiBOfScale = 12.8;

    /// <summary>MiB of the primary key for each unit of the scale.</summary>
    public const double IndexMiBOfScale = 2.15;

    private const double IdleCores = 0.15;
    private static readonly TimeSpan IdleWindow = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan IdleDeadline = TimeSpan.FromMinutes(1);
    private int _fillFactor;

    /// <summary>pgbench's scale factor; 0 before the first load.</summary>
    public int Scale { get; private set; }

    /// <summary>Pages of the table without its index.</summary>
    public long Pages { get; private set; }

    /// <summary>Loads a table of about this many MiB unless it is already loaded, and waits until storage is idle.</summary>
    public async Task EnsureAsync(int mib, int fillFactor, CancellationToken cancellation)
    {
        int scale = Math.Max(1, (int)Math.Round(mib / HeapMiBOfScale * fillFactor / 100));
        if ((scale, fillFactor) == (Scale, _fillFactor))
        {
            return;
        }

        say($"loading scale {scale}");
        await new PgBench(cluster.ConnectionString).InitializeAsync(scale, cancellation, fillFactor);
        await BenchSql.ExecuteAsync(cluster.ConnectionString, "CHECKPOINT", cancellation);
        const string Size = "SELECT pg_relation_size('pgbench_accounts') / current_setting('block_size')::int";
        Pages = await BenchSql.QueryAsync<long>(cluster.ConnectionString, Size, cancellation);
        Scale = scale;
        _fillFactor = fillFactor;
        await UntilStorageIsIdleAsync(cancellation);
    }

    /// <summary>Brings the rows of the first units of the scale, and their part of the index, to the compute's disk.</summary>
    public Task PrewarmAsync(int scale, CancellationToken cancellation) => BenchSql.ExecuteAsync(
        cluster.ConnectionString,
        "SET enable_seqscan = off; SET enable_bitmapscan = off; "
            + $"SELECT sum(abalance) FROM pgbench_accounts WHERE aid <= {scale * RowsOfScale}",
        cancellation);

    /// <summary>Applying and compacting the load would count as the cost of reading.</summary>
    private async Task UntilStorageIsIdleAsync(CancellationToken cancellation)
    {
        var roots = await cluster.ProcessesAsync();
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < IdleDeadline;)
        {
            var before = UsageSnapshot.Take(roots);
            await Task.Delay(IdleWindow, cancellation);
            double used = UsageSnapshot.Between(before, UsageSnapshot.Take(roots)).GetValueOrDefault(Roles.Storage).CpuSeconds;
            if (used < IdleCores * IdleWindow.TotalSeconds)
            {
                CommitTurn.FlushDisks();
                return;
            }
        }

        say("storage is still busy a minute after the load; its CPU times include that work");
    }
}

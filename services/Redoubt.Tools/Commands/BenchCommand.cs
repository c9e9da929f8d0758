using System.CommandLine;
using Redoubt.Tools.Bench;
using Redoubt.Tools.Bench.Archiving;
using Redoubt.Tools.Bench.Branches;
using Redoubt.Tools.Bench.Cold;
using Redoubt.Tools.Bench.Costs;
using Redoubt.Tools.Bench.Everyday;
using Redoubt.Tools.Bench.Failover;
using Redoubt.Tools.Bench.Gateway;
using Redoubt.Tools.Bench.History;
using Redoubt.Tools.Bench.Imports;
using Redoubt.Tools.Bench.Layouts;
using Redoubt.Tools.Bench.Orders;
using Redoubt.Tools.Bench.Pages;
using Redoubt.Tools.Bench.Pools;
using Redoubt.Tools.Bench.Recovery;
using Redoubt.Tools.Bench.Replicas;
using Redoubt.Tools.Bench.Sampling;
using Redoubt.Tools.Bench.Sizes;
using Redoubt.Tools.Bench.Streams;
using Redoubt.Tools.Bench.Upgrades;

namespace Redoubt.Tools.Commands;

/// <summary><c>./redoubt bench</c>: each benchmark runs Redoubt and its comparator in one run.</summary>
internal static class BenchCommand
{
    private static Benchmark[] All =>
    [
        TrafficBench.Declaration, CommitBench.Declaration, LoadBench.Declaration, RedoBench.Declaration, RecoveryBench.Declaration,
        PagesBench.Declaration, CacheBench.Declaration, ColdBench.Declaration, RepairBench.Declaration, SnapshotBench.Declaration,
        ArchiveBench.Declaration, ReplicaBench.Declaration, GatewayBench.Declaration, BranchBench.Declaration, StreamBench.Declaration,
        FailoverBench.Declaration, LayoutBench.Declaration, ImportBench.Declaration, UpgradeBench.Declaration, HistoryBench.Declaration,
        SamplingBench.Declaration, SizeBench.Declaration, StoragePoolBench.Declaration, RegionsBench.Declaration, CostBench.Declaration,
        EverydayBench.Declaration, OrderEntry.Declaration, SustainedBench.Reads,
    ];

    public static Command Create()
    {
        var command = new Command("bench", "Benchmark Redoubt against stock PostgreSQL.\n\nExample: ./redoubt bench commit --seconds 20");
        foreach (var benchmark in All)
        {
            command.Add(new BenchmarkCommand(benchmark));
        }

        return command;
    }
}

using System.CommandLine;
using Npgsql;
using Redoubt.Cli.Commands.Benchmarks;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Tools.Bench;
using Redoubt.Tools.Bench.Archiving;
using Redoubt.Tools.Bench.Branches;
using Redoubt.Tools.Bench.Cold;
using Redoubt.Tools.Bench.Gateway;
using Redoubt.Tools.Bench.Replicas;
using Redoubt.Tools.Bench.Streams;
using Redoubt.Tools.Bench.Zones;
using Redoubt.Verify;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt bench</c>: each benchmark runs Redoubt and its comparator in one run.</summary>
internal static class BenchCommand
{
    internal const int MostMiB = 65_536;
    internal const int MostClients = 150;

    /// <summary>One benchmark: what every one takes is added here.</summary>
    internal delegate Task<BenchReport> Run(BenchOptions options, ParseResult parsed, CancellationToken cancellation);

    public static Command Create() => new("bench", "Benchmark Redoubt against stock PostgreSQL.\n\nExample: ./redoubt bench commit --seconds 20")
    {
        Traffic(), BenchCommitCommand.Create(), BenchLoadCommand.Create(), BenchRedoCommand.Create(), Recovery(), Pages(), Cache(), Cold(), Repair(), Snapshot(), Archive(), Replica(),
        Gateway(), Branch(), Stream(), BenchFailoverCommand.Create(), BenchLayoutCommand.Create(), BenchImportCommand.Create(),
        BenchUpgradeCommand.Create(), BenchHistoryCommand.Create(), BenchSamplingCommand.Create(), BenchSizeCommand.Create(),
        BenchStoragePoolCommand.Create(),
        BenchRegionsCommand.Create(), BenchCostCommand.Create(), BenchEverydayCommand.Create(), BenchOrdersCommand.Create(),
        BenchReadsCommand.Create(),
    };

    private static Command Traffic()
    {
        var (seconds, scale) = (Seconds(30), Scale(20));
        return Make("traffic", "Measure the bytes sent per transaction, against what stock PostgreSQL writes to its disk.", "traffic --seconds 30", [seconds, scale], (options, parsed, cancellation) =>
            TrafficBench.RunAsync(options with { Seconds = parsed.GetValue(seconds), Scale = parsed.GetValue(scale) }, cancellation));
    }

    private static Command Recovery()
    {
        var mib = NumbersOption.Create("--mb", "Amounts of WAL since the last checkpoint, in MiB.", MostMiB, 64, 256, 1024, 4096);
        var underLoad = new Option<bool>("--under-load") { Description = "Let the writers reconnect at once and compete with the first commit." };
        var log = new Option<int>("--log") { Description = "Instead of --mb: measure N/16, N/4 and N MiB of WAL." };
        log.Within(1, MostMiB);
        var scale = new Option<int>("--scale") { Description = "Has no effect: this benchmark writes its own table." };
        const string does = "Measure crash recovery, failover and switchover times, against stock PostgreSQL.";
        return Make("recovery", does, "recovery --mb 64,256", [mib, log, scale, underLoad], (options, parsed, cancellation) =>
        {
            int most = parsed.GetValue(log);
            if (most > 0 && parsed.GetResult(mib) is { Implicit: false })
            {
                throw new CliException("--log and --mb both choose the amounts of WAL; give one.", CliException.WrongUsage);
            }

            parsed.WarnNoEffect("here: this benchmark writes a table of its own", scale);
            int[] amounts = most > 0 ? [.. new[] { most / 16, most / 4, most }.Where(part => part > 0)] : parsed.GetValue(mib)!.Values;
            return RecoveryBench.RunAsync(options with { MiB = amounts, UnderLoad = parsed.GetValue(underLoad) }, cancellation);
        }, Rounds(1));
    }

    private static Command Pages()
    {
        var seconds = Seconds(5);
        var mib = new Option<int>("--mb") { Description = "Size of the table in MiB.", DefaultValueFactory = _ => 128 };
        mib.Within(1, MostMiB);
        var clients = NumbersOption.Create("--clients", "Client counts to measure.", MostClients, 1, 16, 64);
        const string does = "Measure page reads from one storage process (warm, cold and during a bulk load), against pread behind the same socket.";
        return Make("pages", does, "pages --seconds 5", [seconds, mib, clients], (options, parsed, cancellation) =>
            PagesBench.RunAsync(options with { Seconds = parsed.GetValue(seconds), MiB = [parsed.GetValue(mib)], Clients = parsed.GetValue(clients)!.Values }, cancellation), Rounds(1));
    }

    private static Command Cache()
    {
        var seconds = Seconds(10);
        var mib = new Option<int>("--mb") { Description = "Size of the compute's cache in MiB.", DefaultValueFactory = _ => 256 };
        mib.Within(1, MostMiB);
        const string does = "Measure throughput and cache hit ratio on half, twice and ten times the cache size, against stock with all data on disk.";
        return Make("cache", does, "cache --mb 256 --copies 3", [seconds, mib], (options, parsed, cancellation) =>
            CacheBench.RunAsync(options with { Seconds = parsed.GetValue(seconds), MiB = [parsed.GetValue(mib)] }, cancellation), Rounds(1));
    }

    private static Command Cold()
    {
        var seconds = Seconds(5);
        var mib = new Option<int>("--mb") { Description = "Size of the table, and of the working set, in MiB.", DefaultValueFactory = _ => 512 };
        mib.Within(1, MostMiB);
        var part = new Option<string?>("--part")
        {
            Description = "Run one part. scan: a sequential scan with an empty cache; random: reads by primary key that mostly miss the cache; "
                + "warm: the time until a new compute has 80% of its warm throughput.",
        };
        part.AcceptOnlyFromAmong(ColdBench.Parts);
        const string does = "Measure a scan, random reads and the time to warm with a cold cache, against the same cluster with a warm one.";
        return Make("cold", does, "cold --mb 512 --part scan", [seconds, mib, part], (options, parsed, cancellation) =>
        {
            if (parsed.GetValue(part) == "scan" && parsed.IsGiven(seconds))
            {
                throw new CliException("A scan takes as long as it takes; leave out --seconds, and set its size with --mb.", CliException.WrongUsage);
            }

            return ColdBench.RunAsync(options with { Seconds = parsed.GetValue(seconds), MiB = [parsed.GetValue(mib)] }, parsed.GetValue(part), cancellation);
        });
    }

    private static Command Repair()
    {
        var mib = new Option<int>("--mb") { Description = "Data size in MiB.", DefaultValueFactory = _ => 1024 };
        mib.Within(1, MostMiB);
        const string does = "Measure the time to rebuild a wiped copy, against the speed of the disk and the loopback network.";
        return Make("repair", does, "repair --mb 1024 --copies 3", [mib], (options, parsed, cancellation) => RepairBench.RunAsync(options with { MiB = [parsed.GetValue(mib)] }, cancellation), Rounds(1));
    }

    private static Command Snapshot()
    {
        var (seconds, scale) = (Seconds(20), Scale(50));
        const string does = "Measure how long a snapshot takes and how it affects throughput.";
        return Make("snapshot", does, "snapshot --seconds 20", [seconds, scale], (options, parsed, cancellation) =>
            SnapshotBench.RunAsync(options with { Seconds = parsed.GetValue(seconds), Scale = parsed.GetValue(scale) }, cancellation));
    }

    private static Command Archive()
    {
        var (seconds, scale) = (Seconds(30), Scale(50));
        var mib = new Option<int>("--mb") { Description = "Minimum size of the restored cluster in MiB.", DefaultValueFactory = _ => 1024 };
        mib.Within(1, MostMiB);
        var part = new Option<string?>("--part")
        {
            Description = "Run one part. cost: throughput, lag, and a restore right after a base backup; commits: a restore after many small commits; "
                + "load: a restore soon after a bulk load of --mb; requests: object store requests per month.",
        };
        part.AcceptOnlyFromAmong(ArchiveBenchOptions.Parts);
        var objects = new Option<int>("--objects") { Description = "Number of small commits after the base backup, each in its own WAL object.", DefaultValueFactory = _ => 86_400 }.Within(1, 500_000);
        var latency = new Option<int>("--latency-ms") { Description = "Latency of each object store request, in the parts commits and requests.", DefaultValueFactory = _ => 30 }.Within(0, 2000);
        var rest = new Option<int>("--after-load") { Description = "Seconds from the end of the bulk load to the restore.", DefaultValueFactory = _ => 60 }.Within(0, 3600);
        const string does = "Measure archiving overhead, archive lag, object store requests and restore time.";
        return Make("archive", does, "archive --seconds 30 --copies 3", [seconds, scale, mib, part, objects, latency, rest], (options, parsed, cancellation) => ArchiveBench.RunAsync(
            options with { Seconds = parsed.GetValue(seconds), Scale = parsed.GetValue(scale), MiB = [parsed.GetValue(mib)] },
            new ArchiveBenchOptions(parsed.GetValue(part), parsed.GetValue(objects), TimeSpan.FromMilliseconds(parsed.GetValue(latency)), TimeSpan.FromSeconds(parsed.GetValue(rest))),
            cancellation));
    }

    private static Command Replica()
    {
        var seconds = Seconds(10);
        var scales = NumbersOption.Create("--scale", "pgbench scale factors at which a replica is added.", 10_000, 1, 30, 100);
        var rates = NumbersOption.Create("--rate", "Write rates, per second, at which the lag is measured.", 100_000, 1000, 2000);
        var part = new Option<string?>("--part")
        {
            Description = $"Run one part. {NewReplicaBench.Part}: the lag of a replica that holds no pages yet, at one --rate (default 1000) "
                + $"and one --scale (default {NewReplicaBench.UsualScale}); load: start times, then lag and throughput with one and three replicas.",
        };
        part.AcceptOnlyFromAmong(NewReplicaBench.Part, "load");
        const string does = "Measure a replica's start time, its lag and its cost to the primary, against a stock streaming standby.";
        return Make("replica", does, "replica --seconds 10", [seconds, scales, rates, part], async (options, parsed, cancellation) =>
        {
            var (only, allScales, allRates) = (parsed.GetValue(part), parsed.GetValue(scales)!.Values, parsed.GetValue(rates)!.Values);
            if (only == NewReplicaBench.Part && ((parsed.IsGiven(scales) && allScales.Length > 1) || (parsed.IsGiven(rates) && allRates.Length > 1)))
            {
                throw new CliException($"--part {only} measures one replica; give one --scale and one --rate.", CliException.WrongUsage);
            }

            options = options with { Seconds = parsed.GetValue(seconds), Scale = parsed.IsGiven(scales) ? allScales[^1] : NewReplicaBench.UsualScale };
            var report = only == NewReplicaBench.Part ? new BenchReport("replica") : await ReplicaBench.RunAsync(options, allScales, allRates, cancellation);
            if (only is null or NewReplicaBench.Part)
            {
                await NewReplicaBench.RunAsync(report, options, allRates[0], cancellation);
            }

            return report;
        }, Rounds(2), ZoneDelayOption.Create());
    }

    private static Command Gateway()
    {
        var seconds = Seconds(3);
        var wakes = new Option<int>("--wakes") { Description = "Number of wakes of each kind. A new agent and a switchover are measured a quarter as often.", DefaultValueFactory = _ => 20 }.Within(1, 1000);
        var connections = new Option<int>("--connections") { Description = "Number of idle connections, without TLS and then with it. In the part pool, a fifth of them are active.", DefaultValueFactory = _ => 10_000 }.Within(1, 20_000);
        var part = new Option<string?>("--part")
        {
            Description = "Run one part. wake: the time to the first answer; idle: memory and CPU time while the database sleeps; "
                + "throughput: pgbench -S; connections: memory per idle connection; pool: many clients on 20 backends; "
                + "state: pooled clients with 1,000 prepared statements, or with a schema each; "
                + "reads: reads on a replica at 500 writes a second; switchover: a client's longest pause.",
        };
        part.AcceptOnlyFromAmong(GatewayBench.Parts);
        const string does = "Measure the time to wake and the cost of sleep, and the gateway's throughput and memory against PgBouncer.";
        return Make("gateway", does, "gateway --part wake", [seconds, wakes, connections, part], (options, parsed, cancellation) =>
        {
            string? only = parsed.GetValue(part);
            Option[] used = only switch { null => [seconds, wakes, connections], "idle" or "throughput" or "state" or "reads" => [seconds], "connections" => [connections], "pool" => [seconds, connections], _ => [wakes] };
            parsed.WarnNoEffect($"with --part {only}", [.. new Option[] { seconds, wakes, connections }.Except(used)]);
            return GatewayBench.RunAsync(
                options with { Seconds = parsed.GetValue(seconds) }, new GatewayBenchOptions(only, parsed.GetValue(wakes), parsed.GetValue(connections)), cancellation);
        });
    }

    private static Command Branch()
    {
        var seconds = Seconds(10);
        var mib = NumbersOption.Create("--mb", "Sizes of the parent database, in MiB. The part space uses the smallest.", MostMiB, 100, 5120);
        var rounds = new Option<int>("--rounds") { Description = "Number of measurements of each kind.", DefaultValueFactory = _ => 10 }.Within(1, 1000);
        var branches = new Option<int>("--branches") { Description = "Number of idle branches.", DefaultValueFactory = _ => 1000 }.Within(1, 10_000);
        var part = new Option<string?>("--part")
        {
            Description = "Run one part. create: the time to a branch and to its first answer; space: what one changed row adds to a copy; "
                + "idle: the parent's commits beside idle branches.",
        };
        part.AcceptOnlyFromAmong(BranchBench.Parts);
        const string does = "Measure the time and the space that a branch takes, against CREATE DATABASE … TEMPLATE. Also measures what idle branches cost their parent.";
        return Make("branch", does, "branch --part create --mb 100,5120", [seconds, mib, rounds, branches, part], (options, parsed, cancellation) =>
        {
            string? only = parsed.GetValue(part);
            Option[] all = [seconds, mib, rounds, branches];
            Option[] used = only switch { null => all, BranchBench.Create => [mib, rounds], BranchBench.Space => [mib], _ => [seconds, rounds, branches] };
            parsed.WarnNoEffect($"with --part {only}", [.. all.Except(used)]);
            return BranchBench.RunAsync(
                options with { Seconds = parsed.GetValue(seconds), MiB = parsed.GetValue(mib)!.Values },
                new BranchBenchOptions(only, parsed.GetValue(rounds), parsed.GetValue(branches)),
                cancellation);
        });
    }

    private static Command Stream()
    {
        static Option<int> Number(string name, string description, int usual, int least, int most) =>
            new Option<int>(name) { Description = description, DefaultValueFactory = _ => usual }.Within(least, most);
        var seconds = Seconds(5);
        var rows = Number("--rows", "Number of rows in the snapshot and in the backlog.", 1_000_000, 100, 500_000_000);
        var rate = Number("--rate", "Commits per second at which the latency is measured.", 200, 1, 10_000);
        var mib = Number("--mb", "Size of the large transaction in MiB.", 1024, 1, MostMiB);
        var rounds = Number("--rounds", "Number of pgbench turns on each cluster.", 3, 1, 1000);
        var part = new Option<string?>("--part")
        {
            Description = "Run one part. throughput: rows per second of a snapshot and of a backlog; latency: commit to event; "
                + "memory: one large transaction; cost: the primary's throughput, CPU time and WAL.",
        };
        part.AcceptOnlyFromAmong(StreamBench.Parts);
        const string does = "Measure a change stream's throughput against pg_recvlogical, its latency, memory and cost to the primary.";
        Option[] all = [seconds, rows, rate, mib, rounds];
        return Make("stream", does, "stream --part throughput", [.. all, part], (options, parsed, cancellation) =>
        {
            string? only = parsed.GetValue(part);
            Option[] used = only switch
            {
                null => all,
                StreamBench.Throughput => [rows],
                StreamBench.Latency => [seconds, rate],
                StreamBench.Memory => [mib],
                _ => [seconds, rounds],
            };
            parsed.WarnNoEffect($"with --part {only}", [.. all.Except(used)]);
            return StreamBench.RunAsync(
                options with { Seconds = parsed.GetValue(seconds), MiB = [parsed.GetValue(mib)] },
                new StreamBenchOptions(only, parsed.GetValue(rows), parsed.GetValue(rate), parsed.GetValue(rounds)),
                cancellation);
        });
    }

    internal static Option<int> Seconds(int usual)
    {
        var seconds = new Option<int>("--seconds") { Description = "Duration of each measurement.", DefaultValueFactory = _ => usual };
        seconds.Within(1, 3600);
        return seconds;
    }

    internal static Option<int> Scale(int usual)
    {
        var scale = new Option<int>("--scale") { Description = "pgbench scale factor (100,000 accounts each).", DefaultValueFactory = _ => usual };
        scale.Within(1, 100_000);
        return scale;
    }

    internal static Option<int> Rounds(int usual, string description = "Number of repetitions. A row is their median, with their range.") =>
        new Option<int>("--rounds") { Description = description, DefaultValueFactory = _ => usual }.Within(1, 100);

    internal static Command Make(
        string name, string does, string example, IReadOnlyList<Option> own, Run run,
        Option<int>? rounds = null, Option<TimeSpan>? zoneDelay = null, bool hasOwnLayouts = false)
    {
        var postgres = new Option<int>("--postgres") { Description = "PostgreSQL major version of both sides: 17, 18 or 19.", DefaultValueFactory = _ => 17 };
        var copies = new Option<int>("--copies") { Description = "Number of storage copies: 6, 3 or 1.", DefaultValueFactory = _ => 6 };
        var groups = new Option<int>("--groups") { Description = "Number of protection groups.", DefaultValueFactory = _ => 1 };
        var pageCopies = new Option<int?>("--page-copies") { Description = "Number of copies that hold each page: 6 or 3 (default: all)." };
        var pageShards = new Option<int?>("--page-shards") { Description = "Number of shards: 1, or 2 with --page-copies 3 (default: 1)." };
        Option[] layout = hasOwnLayouts ? [] : [copies, groups, pageCopies, pageShards];
        var tls = ClusterOptions.Tls();
        var output = ClusterOptions.Output();
        var command = new Command(name, $"{does}\n\nExample: ./redoubt bench {example}");
        foreach (var option in ((Option?[])[.. own, rounds, zoneDelay, postgres, .. layout, tls, output]).OfType<Option>())
        {
            command.Add(option);
        }

        command.SetAction(async (parsed, cancellation) =>
        {
            bool json = parsed.GetValue(output) == "json";

            // Before any server starts: the baseline may be the first.
            var spec = new ClusterSpec { Name = name, Volume = Guid.Empty, Postgres = parsed.GetValue(postgres), Copies = 6 };
            spec = hasOwnLayouts ? spec : spec with
            {
                Copies = parsed.GetValue(copies),
                Groups = parsed.GetValue(groups),
                PageCopies = parsed.GetValue(pageCopies),
                PageShards = parsed.GetValue(pageShards) ?? 1,
            };
            spec.Validate();
            var delay = zoneDelay is null ? TimeSpan.Zero : parsed.GetValue(zoneDelay);
            if (delay > TimeSpan.Zero && spec.Copies == 1 && name != "replica")
            {
                throw new CliException(
                    "With one copy nothing leaves the primary's zone; use --zone-delay with --copies 3 or 6.", CliException.WrongUsage);
            }

            using var zones = delay > TimeSpan.Zero ? new ZoneNetwork(delay) : null;
            var options = new BenchOptions(
                spec.Postgres, spec.Copies, spec.Groups, line => (json ? Console.Error : Console.Out).WriteLine(line))
            {
                PageCopies = spec.PageCopies,
                PageShards = spec.PageShards,
                WithoutTls = parsed.GetValue(tls) == "off",
                Zones = zones,
            };
            try
            {
                var report = await BenchRounds.RunAsync(
                    rounds is null ? 1 : parsed.GetValue(rounds), round => run(options with { Round = round }, parsed, cancellation));
                if (zones?.EndProbe() is { } roundTrip)
                {
                    report.Add("round trip between zones", "ms", roundTrip.MedianMs, label: "round trip between zones, both sides, p50");
                    report.Add("round trip between zones, p99", "ms", roundTrip.P99Ms, label: "round trip between zones, both sides, p99");
                }

                if (spec.PageCopies < spec.Copies)
                {
                    report.Notes.Add($"Redoubt ran with --page-copies {spec.PageCopies} --page-shards {spec.PageShards}.");
                }

                report.Print(json);
                return 0;
            }
            catch (Exception e) when (e is StockPostgresException or NpgsqlException)
            {
                throw new CliException($"A server failed the benchmark: {e.Message}");
            }
        });
        return command;
    }
}

using System.CommandLine;
using Npgsql;
using Redoubt.Cli.Commands;
using Redoubt.CommandLine;
using Redoubt.Local.Clusters;
using Redoubt.Tools.Bench;
using Redoubt.Tools.Bench.Zones;
using Redoubt.Verify;

namespace Redoubt.Tools.Commands;

/// <summary>The subcommand of one benchmark. It adds the common options, runs the rounds, and prints the report.</summary>
internal sealed class BenchmarkCommand : Command
{
    private readonly Benchmark _benchmark;
    private readonly NumberOption? _rounds;
    private readonly Option<TimeSpan> _zoneDelay = ZoneDelayOption.Create();
    private readonly Option<int> _postgres = Number("--postgres", "PostgreSQL major version of both sides: 17, 18 or 19.", 17);
    private readonly Option<int> _copies;
    private readonly Option<int> _groups = Number("--groups", "Number of protection groups.", 1);
    private readonly Option<int?> _pageCopies = Optional("--page-copies", "Number of copies that hold each page: 6 or 3 (default: all).");
    private readonly Option<int?> _pageShards = Optional("--page-shards", "Number of shards: 1, or 2 with --page-copies 3 (default: 1).");
    private readonly Option<string?> _tls = ClusterOptions.Tls();
    private readonly Option<string> _output = SharedOptions.Output();

    public BenchmarkCommand(Benchmark benchmark)
        : base(benchmark.Name, $"{benchmark.Summary}\n\nExample: ./redoubt bench {benchmark.Name} {benchmark.Example}")
    {
        _benchmark = benchmark;
        _copies = Number("--copies", "Number of storage copies: 6, 3 or 1.", benchmark.Copies);
        _rounds = benchmark.Repetitions is { } usual ? NumberOption.Rounds(usual) : null;
        Option[] layout = benchmark.HasOwnLayouts ? [] : [_copies, _groups, _pageCopies, _pageShards];
        Option[] sides = benchmark.StartsSides ? [_postgres, .. layout, _tls] : [];
        Option? zoneDelay = benchmark.CopiesForZoneDelay is null ? null : _zoneDelay;
        Option?[] all = [.. benchmark.Options.Select(option => option.Create()), _rounds?.Create(), zoneDelay, .. sides, _output];
        foreach (var option in all.OfType<Option>())
        {
            Add(option);
        }

        SetAction(RunAsync);
    }

    private static Option<int> Number(string name, string description, int usual) =>
        new(name) { Description = description, DefaultValueFactory = _ => usual };

    private static Option<int?> Optional(string name, string description) => new(name) { Description = description };

    private async Task RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        bool json = parsed.GetValue(_output) == "json";
        var options = ReadOptions(parsed, json ? Console.Error : Console.Out);
        string[] parts = ReadParts(parsed);
        using var zones = StartZones(parsed, options.Copies);
        BenchReport report;
        try
        {
            report = await BenchRounds.RunAsync(_rounds?.ValueIn(parsed) ?? 1, RunRoundAsync);
        }
        catch (Exception e) when (e is StockPostgresException or NpgsqlException)
        {
            throw new CliException($"A server failed the benchmark: {e.Message}");
        }

        if (zones?.EndProbe() is { } roundTrip)
        {
            report.Add("round trip between zones", "ms", roundTrip.MedianMs, label: "round trip between zones, both sides, p50");
            report.Add("round trip between zones, p99", "ms", roundTrip.P99Ms, label: "round trip between zones, both sides, p99");
        }

        if (options.PageCopies < options.Copies)
        {
            report.Notes.Add($"Redoubt ran with --page-copies {options.PageCopies} --page-shards {options.PageShards}.");
        }

        report.Print(json);

        async Task<BenchReport> RunRoundAsync(int round)
        {
            var run = new BenchRun(options with { Zones = zones }, parsed, new BenchReport(Name), cancellation);
            await _benchmark.RunAsync(run with { Round = round, Parts = parts });
            return run.Report;
        }
    }

    /// <summary>Reads the common options. An option that this benchmark does not offer gets its default.</summary>
    private BenchOptions ReadOptions(ParseResult parsed, TextWriter progress)
    {
        var spec = new ClusterSpec
        {
            Name = Name,
            Volume = Guid.Empty,
            Postgres = _benchmark.StartsSides ? parsed.GetValue(_postgres) : 17,
            Copies = Options.Contains(_copies) ? parsed.GetValue(_copies) : _benchmark.Copies,
            Groups = Options.Contains(_groups) ? parsed.GetValue(_groups) : 1,
            PageCopies = parsed.GetValue(_pageCopies),
            PageShards = parsed.GetValue(_pageShards) ?? 1,
        };

        // The options are validated before any server starts. The baseline may start first, and would not check them.
        spec.Validate();
        return new BenchOptions(spec.Postgres, spec.Copies, spec.Groups, progress.WriteLine)
        {
            PageCopies = spec.PageCopies,
            PageShards = spec.PageShards,
            WithoutTls = parsed.GetValue(_tls) == "off",
            Seconds = Own<NumberOption>("--seconds")?.ValueIn(parsed) ?? 0,
            Scale = Own<NumberOption>("--scale")?.ValueIn(parsed) ?? 0,
        };
    }

    /// <summary>The parts to run: those that <c>--part</c> names, or all. An option that none of them uses gets a warning.</summary>
    private string[] ReadParts(ParseResult parsed)
    {
        var part = Own<ChoiceOption>(ChoiceOption.PartName);
        if (part?.ValueIn(parsed) is not [_, ..] given)
        {
            return part?.Choices ?? [];
        }

        foreach (var unused in _benchmark.Options.Where(option => option.Parts.Length > 0 && !option.Parts.Any(given.Contains)))
        {
            string when = part.IsRepeatable ? $"without --part {string.Join(" or ", unused.Parts)}" : $"with --part {given[0]}";
            parsed.WarnNoEffect(when, unused.In(parsed));
        }

        return given;
    }

    private ZoneNetwork? StartZones(ParseResult parsed, int copies)
    {
        var delay = parsed.GetValue(_zoneDelay);
        if (delay == TimeSpan.Zero)
        {
            return null;
        }

        if (copies < _benchmark.CopiesForZoneDelay)
        {
            throw CliException.Usage("With one copy nothing leaves the primary's zone", "use --zone-delay with --copies 3 or 6.");
        }

        return new ZoneNetwork(delay);
    }

    private T? Own<T>(string name)
        where T : BenchOption => _benchmark.Options.OfType<T>().SingleOrDefault(option => option.Name == name);
}

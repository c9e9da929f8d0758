using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Spectre.Console;

namespace Redoubt.Tools.Bench;

/// <summary>Figures of Redoubt and its comparator, side by side.</summary>
/// <param name="Bench">Which benchmark.</param>
internal sealed record BenchReport(string Bench)
{
    /// <summary>One comparison.</summary>
    /// <param name="Name">What was measured. Scripts look figures up by it, so a released name never changes.</param>
    /// <param name="Unit">tps, bytes, ms.</param>
    /// <param name="Redoubt">Redoubt's figure; null where only the comparator has one.</param>
    /// <param name="Peer">The comparator's; null where it has none.</param>
    /// <param name="PeerName">What the comparator was.</param>
    /// <param name="Ratio">Redoubt's figure over the comparator's.</param>
    /// <param name="Of">The comparison that this one explains, when it is a part of one.</param>
    /// <param name="Part">Which part.</param>
    /// <param name="Label">What the table shows instead of the name, or of the part; null where it shows those.</param>
    internal sealed record Row(
        string Name, string Unit, double? Redoubt, double? Peer, string? PeerName, double? Ratio,
        string? Of = null, string? Part = null, string? Label = null)
    {
        /// <summary>The lowest and the highest of the rounds; null after a single one.</summary>
        public double[]? RedoubtRange { get; init; }

        /// <summary>The same of the comparator.</summary>
        public double[]? PeerRange { get; init; }

        /// <summary>The same of the rounds' own ratios.</summary>
        public double[]? RatioRange { get; init; }
    }

    /// <summary>Processor, cores, memory.</summary>
    public string Machine { get; } = DescribeMachine();

    /// <summary>The build of Redoubt that was measured.</summary>
    public string Build { get => field ??= ServiceBuild.Describe(); set; }

    /// <summary>Share of the wanted CPU time that the host took during the run.</summary>
    public double? StealPercent { get; init; }

    /// <summary>The comparisons.</summary>
    public List<Row> Rows { get; } = [];

    /// <summary>What a reader of the figures should know.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>Adds a comparison.</summary>
    public void Add(string name, string unit, double redoubt, double? peer = null, string? peerName = null, string? label = null) =>
        Rows.Add(new Row(name, unit, Rounded(redoubt), Rounded(peer), peerName, Ratio(redoubt, peer), Label: label));

    /// <summary>Adds a comparison that was made in several rounds.</summary>
    public void Add(string name, string unit, IEnumerable<(double Redoubt, double Peer)> rounds, string peerName, string? label = null) =>
        Rows.Add(MedianOf([.. rounds.Select(r =>
            new Row(name, unit, r.Redoubt, r.Peer, peerName, Ratio(r.Redoubt, r.Peer), Label: label))]));

    /// <summary>One row for the same comparison of several rounds: each side's median and range, and the ratio of the medians.</summary>
    public static Row MedianOf(IReadOnlyList<Row> rounds)
    {
        double? redoubt = Median(rounds.Select(r => r.Redoubt)), peer = Median(rounds.Select(r => r.Peer));
        return rounds[0] with
        {
            Redoubt = Rounded(redoubt),
            Peer = Rounded(peer),
            Ratio = Ratio(redoubt, peer),
            RedoubtRange = Range(r => r.Redoubt),
            PeerRange = Range(r => r.Peer),
            RatioRange = Range(r => r.Ratio),
        };

        double[]? Range(Func<Row, double?> figure) => rounds.Select(figure).OfType<double>().ToList() is { Count: > 1 } all
            ? [Math.Round(all.Min(), 3), Math.Round(all.Max(), 3)]
            : null;
    }

    /// <summary>The median of the values that are not null; null when there are none.</summary>
    public static double? Median(IEnumerable<double?> values)
    {
        var sorted = values.OfType<double>().Order().ToList();
        return sorted.Count == 0 ? null : (sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2;
    }

    /// <summary>Adds a part of a comparison: people see it in a second table, a column for each comparison.</summary>
    public void AddPart(
        string of, string part, string unit, double? redoubt, double? peer, string? peerName = null, string? label = null) =>
        Rows.Add(new Row($"{of}: {part}", unit, Rounded(redoubt), Rounded(peer), peerName, Ratio(redoubt, peer), of, part, label));

    /// <summary>Prints it: one JSON document, or a table.</summary>
    public void Print(bool json)
    {
        if (json)
        {
            Console.WriteLine(JsonSerializer.Serialize(this, ClusterSpec.Json));
            return;
        }

        var table = new Table().RoundedBorder().Title(Markup.Escape($"bench {Bench} on {Machine}, {Build}"));
        table.AddColumns(new TableColumn("metric"), new TableColumn("unit"), new TableColumn("Redoubt").RightAligned(), new TableColumn("baseline").RightAligned());
        table.AddColumns(new TableColumn("ratio").RightAligned(), new TableColumn("baseline is"));
        foreach (var row in Rows.Where(r => r.Of is null))
        {
            table.AddRow(
                Markup.Escape(row.Label ?? row.Name), row.Unit, Show(row.Redoubt) + Show(row.RedoubtRange),
                Show(row.Peer) + Show(row.PeerRange), row.Ratio is { } ratio ? $"{ratio:0.00}x{Show(row.RatioRange)}" : "",
                Markup.Escape(row.PeerName ?? ""));
        }

        AnsiConsole.Write(table);
        if (Parts() is { } parts)
        {
            AnsiConsole.Write(parts);
        }

        Notes.ForEach(Console.WriteLine);
    }

    /// <summary>The parts, a line each, "Redoubt | baseline" below the comparison they are parts of; null when there are none.</summary>
    private Table? Parts()
    {
        var parts = Rows.Where(r => r.Of is not null).ToList();
        if (parts.Count == 0)
        {
            return null;
        }

        var comparisons = parts.Select(r => r.Of!).Distinct().ToList();
        var table = new Table().RoundedBorder().Title("Redoubt | baseline");
        table.AddColumns("breakdown", "unit");
        comparisons.ForEach(of => table.AddColumn(new TableColumn(Markup.Escape(Rows.Find(r => r.Name == of)?.Label ?? of)).RightAligned()));
        foreach (var line in parts.GroupBy(r => (Part: r.Label ?? r.Part, r.Unit)))
        {
            var cells = comparisons.Select(of => line.FirstOrDefault(r => r.Of == of) is { } row ? $"{Show(row.Redoubt)} | {Show(row.Peer)}" : "");
            table.AddRow([Markup.Escape(line.Key.Part!), line.Key.Unit, .. cells]);
        }

        return table;
    }

    private static double? Rounded(double? value) => value is { } v ? Math.Round(v, 3) : null;

    private static double? Ratio(double? redoubt, double? peer) => redoubt is { } r && peer is > 0 ? Math.Round(r / peer.Value, 3) : null;

    private static string Show(double? value) => value is not { } v ? "-" : v.ToString(v >= 1000 ? "N0" : v >= 100 ? "0" : "0.##", CultureInfo.InvariantCulture);

    private static string Show(double[]? range) => range is null ? "" : $" ({Show(range[0])}-{Show(range[1])})";

    private static string DescribeMachine()
    {
        string cpu = File.ReadLines("/proc/cpuinfo").FirstOrDefault(l => l.StartsWith("model name", StringComparison.Ordinal))?.Split(':', 2)[1].Trim() ?? RuntimeInformation.ProcessArchitecture.ToString();
        return $"{cpu}, {Environment.ProcessorCount} cores, {GC.GetGCMemoryInfo().TotalAvailableMemoryBytes >> 30} GiB";
    }
}

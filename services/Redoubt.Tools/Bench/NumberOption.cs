using System.CommandLine;
using Redoubt.CommandLine;

namespace Redoubt.Tools.Bench;

/// <summary>An option that takes a number from <c>Least</c> to <c>Most</c>. Without a default, absent is 0.</summary>
internal sealed record NumberOption(string Name, string Description, int? Default, int Most, int Least = 1, params string[] Parts)
    : BenchOption<int>(Name, Description, Parts)
{
    public const int MostMiB = 65_536;

    /// <summary>Its value is <see cref="BenchOptions.Seconds"/>.</summary>
    public static NumberOption Seconds(int usual, params string[] parts) =>
        new("--seconds", "Duration of each measurement.", usual, Most: 3600, Parts: parts);

    /// <summary>Its value is <see cref="BenchOptions.Scale"/>.</summary>
    public static NumberOption Scale(int usual, params string[] parts) =>
        new("--scale", "pgbench scale factor (100,000 accounts each).", usual, Most: 100_000, Parts: parts);

    public static NumberOption Rounds(int usual, string description = "Number of repetitions. A row is their median, with their range.") =>
        new("--rounds", description, usual, Most: 100);

    public static NumberOption MiB(string name, string description, int? usual, params string[] parts) =>
        new(name, description, usual, MostMiB, Parts: parts);

    public override Option Create()
    {
        var option = new Option<int>(Name) { Description = Description };
        if (Default is { } usual)
        {
            option.DefaultValueFactory = _ => usual;
        }

        return option.Within(Least, Most);
    }

    public override int ValueIn(ParseResult parsed) => parsed.GetValue((Option<int>)In(parsed));
}

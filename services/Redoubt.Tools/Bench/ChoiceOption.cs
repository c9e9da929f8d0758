using System.CommandLine;

namespace Redoubt.Tools.Bench;

/// <summary>An option that takes one of some words. Its value is the words that were given.</summary>
internal sealed record ChoiceOption(string Name, string Description, string[] Choices) : BenchOption<string[]>(Name, Description, [])
{
    public const string PartName = "--part";

    public bool IsRepeatable { get; init; }

    /// <summary>What help shows in place of the value.</summary>
    public string? HelpName { get; init; }

    /// <summary>A <c>--part</c> that takes one part. <see cref="BenchRun.Parts"/> has those that run.</summary>
    public static ChoiceOption OnePart(string[] parts, string meanings) => new(PartName, $"Run one part. {meanings}", parts);

    /// <summary>A <c>--part</c> that may be repeated.</summary>
    public static ChoiceOption SomeParts(string[] parts, string meanings) =>
        new(PartName, $"Run one part, or several if repeated. {meanings}", parts) { IsRepeatable = true };

    public override Option Create()
    {
        Option option = IsRepeatable
            ? new Option<string[]>(Name).AcceptOnlyFromAmong(Choices)
            : new Option<string?>(Name).AcceptOnlyFromAmong(Choices);
        option.Description = Description;
        option.HelpName = HelpName;
        return option;
    }

    public override string[] ValueIn(ParseResult parsed) =>
        [.. parsed.GetResult(In(parsed))?.Tokens.Select(token => token.Value).Distinct() ?? []];
}

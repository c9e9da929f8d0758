using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;

namespace Redoubt.Tools.Bench;

/// <summary>A command-line option that takes a comma-separated list of numbers from 1 to <paramref name="Most"/>.</summary>
internal sealed record NumbersOption(string Name, string Description, int[] Default, int Most, params string[] Parts)
    : BenchOption<int[]>(Name, Description, Parts)
{
    public static NumbersOption Clients(params int[] usual) => new("--clients", "Client counts to measure.", usual, Most: 150);

    public static NumbersOption MiB(string name, string description, int[] usual, params string[] parts) =>
        new(name, description, usual, NumberOption.MostMiB, Parts: parts);

    public override Option Create() => new Option<Numbers>(Name)
    {
        Description = Description,
        Arity = ArgumentArity.OneOrMore,
        DefaultValueFactory = _ => new Numbers(Default),
        CustomParser = Parse,
    };

    public override int[] ValueIn(ParseResult parsed) => parsed.GetValue((Option<Numbers>)In(parsed))!.Values;

    private Numbers? Parse(ArgumentResult result)
    {
        List<int> numbers = [];
        foreach (string word in result.Tokens.SelectMany(token => token.Value.Split(',')))
        {
            if (!int.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out int number) || number < 1 || number > Most)
            {
                result.AddError($"{Name} takes numbers from 1 to {Most} with commas between them, such as {new Numbers(Default)}.");
                return null;
            }

            numbers.Add(number);
        }

        return new Numbers([.. numbers]);
    }

    /// <summary>Wraps the array, so that the generated reference shows a default as <c>100,5120</c>.</summary>
    private sealed record Numbers(int[] Values)
    {
        public override string ToString() => string.Join(',', Values);
    }
}

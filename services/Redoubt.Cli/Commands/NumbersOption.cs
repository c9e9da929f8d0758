using System.CommandLine;
using System.Globalization;

namespace Redoubt.Cli.Commands;

/// <summary>An option that takes numbers with commas between them.</summary>
internal static class NumbersOption
{
    /// <summary>The value; help shows the default as it is written.</summary>
    public sealed record Numbers(int[] Values)
    {
        public override string ToString() => string.Join(',', Values);
    }

    /// <summary>Each from 1 to <paramref name="most"/>.</summary>
    public static Option<Numbers> Create(string name, string description, int most, params int[] usual)
    {
        string example = string.Join(',', usual);
        return new Option<Numbers>(name)
        {
            Description = description,
            Arity = ArgumentArity.OneOrMore,
            DefaultValueFactory = _ => new Numbers(usual),
            CustomParser = result =>
            {
                var numbers = new List<int>();
                foreach (string word in result.Tokens.SelectMany(t => t.Value.Split(',')))
                {
                    if (!int.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out int number) || number < 1 || number > most)
                    {
                        result.AddError($"{name} takes numbers from 1 to {most} with commas between them, such as {example}.");
                        return null;
                    }

                    numbers.Add(number);
                }

                return new Numbers([.. numbers]);
            },
        };
    }
}

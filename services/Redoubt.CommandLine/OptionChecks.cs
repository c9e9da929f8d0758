using System.CommandLine;
using System.Globalization;

namespace Redoubt.CommandLine;

/// <summary>Checks of options that several commands share.</summary>
internal static class OptionChecks
{
    /// <summary>Refuses a number outside the range, ends included.</summary>
    public static Option<T> Within<T>(this Option<T> option, long least, long most)
    {
        option.Validators.Add(result =>
        {
            // Parses the text, because asking for the value throws if it is not a number.
            if (result.Tokens is [var token] && long.TryParse(token.Value, CultureInfo.InvariantCulture, out long value)
                && (value < least || value > most))
            {
                result.AddError($"{option.Name} takes {least} to {most}.");
            }
        });
        return option;
    }

    /// <summary>Runs a parser, and turns its <see cref="FormatException"/> into a usage error that begins with the prefix.</summary>
    public static T Parsing<T>(Func<T> read, string prefix = "")
    {
        try
        {
            return read();
        }
        catch (FormatException e)
        {
            throw CliException.Usage(prefix + e.Message);
        }
    }

    public static bool IsGiven(this ParseResult parsed, Option option) => parsed.GetResult(option) is { Implicit: false };

    /// <summary>Warns about each of these options that the user wrote. Earlier releases accepted them, so they are not refused.</summary>
    /// <remarks><paramref name="when"/> completes "--option has no effect".</remarks>
    public static void WarnNoEffect(this ParseResult parsed, string when, params Option[] options)
    {
        foreach (var option in options.Where(parsed.IsGiven))
        {
            Console.Error.WriteLine($"{option.Name} has no effect {when}.");
        }
    }
}

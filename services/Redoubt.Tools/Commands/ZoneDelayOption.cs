using System.CommandLine;
using Redoubt.Control.Values;

namespace Redoubt.Tools.Commands;

/// <summary><c>--zone-delay</c> of the benchmarks.</summary>
internal static class ZoneDelayOption
{
    /// <summary>Its value is zero when it is not given.</summary>
    public static Option<TimeSpan> Create() => new("--zone-delay")
    {
        Description = "Round trip between any two zones, for both sides, such as 1ms (default: none).",
        CustomParser = result =>
        {
            if (Read(result.Tokens[0].Value) is { TotalMilliseconds: 0 or (>= 0.1 and <= 100) } delay)
            {
                return delay;
            }

            result.AddError("--zone-delay takes a round trip from 100us to 100ms with its unit, such as 1ms.");
            return default;
        },
    };

    private static TimeSpan? Read(string text)
    {
        try
        {
            return Duration.Parse(text).Length;
        }
        catch (FormatException)
        {
            return null;
        }
    }
}

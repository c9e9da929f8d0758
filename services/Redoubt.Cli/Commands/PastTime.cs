using Redoubt.Control.Values;
using Redoubt.Local;

namespace Redoubt.Cli.Commands;

/// <summary>A <see cref="PointInTime"/> on the command line that must lie in the past.</summary>
internal static class PastTime
{
    /// <summary>Reads one.</summary>
    /// <param name="option">Whose value it is, such as <c>--to-time</c>.</param>
    /// <param name="text">The value.</param>
    /// <param name="now">No later one is taken.</param>
    /// <exception cref="CliException">It is no time, or has not come.</exception>
    public static DateTimeOffset Parse(string option, string text, DateTimeOffset now)
    {
        DateTimeOffset moment;
        try
        {
            moment = PointInTime.Parse(text, now);
        }
        catch (FormatException e)
        {
            throw new CliException($"{option} {e.Message}", CliException.WrongUsage);
        }

        return moment <= now ? moment : throw CliException.Usage(
            $"{option} '{text}' is {moment.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC, which is in the future: it is {now.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC", "append your time zone, such as +01.");
    }
}

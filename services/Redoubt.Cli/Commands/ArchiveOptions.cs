using System.CommandLine;
using Redoubt.Control.Values;

namespace Redoubt.Cli.Commands;

/// <summary>Options that say how an archive is read.</summary>
internal static class ArchiveOptions
{
    public static Option<string?> Key() => new("--archive-key") { Description = "Archive's key, 64 hex digits (default: unencrypted)." };

    /// <summary>In hours.</summary>
    public static Option<int?> Retention()
    {
        const int MostDays = 3650;
        return new Option<int?>("--archive-retention")
        {
            Description = "Point-in-time recovery window, such as 35d, 12h or '2 weeks'. The default, 0, keeps everything.",
            CustomParser = result =>
            {
                string text = result.Tokens[0].Value;
                try
                {
                    var (length, warning) = Duration.Parse(text, bareUnit: TimeSpan.FromHours(1));
                    if (length.Ticks % TimeSpan.TicksPerHour != 0 || length.TotalDays > MostDays)
                    {
                        throw new FormatException($"{UserText.Quote(text)} is not possible; use whole hours up to {MostDays}d, such as 35d or 12h.");
                    }

                    if (warning is not null)
                    {
                        Console.Error.WriteLine($"--archive-retention {warning}");
                    }

                    return (int)length.TotalHours;
                }
                catch (FormatException e)
                {
                    result.AddError($"--archive-retention {e.Message}");
                    return null;
                }
            },
        };
    }
}

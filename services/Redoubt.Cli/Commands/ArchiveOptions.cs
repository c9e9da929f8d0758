using System.CommandLine;
using Redoubt.Control.Values;

namespace Redoubt.Cli.Commands;

/// <summary>Options that say how an archive is read.</summary>
internal static class ArchiveOptions
{
    public static Option<string?> Key() => new("--archive-key") { Description = "File with the key that the archive is encrypted with: 64 hexadecimal digits (default: it is not encrypted)." };

    /// <summary>In hours.</summary>
    public static Option<int?> Retention()
    {
        const int MostDays = 3650;
        return new Option<int?>("--archive-retention")
        {
            Description = "How far back any moment can be restored, such as 35d, 12h or '2 weeks'; 0: everything is kept (default).",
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

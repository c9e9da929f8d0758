using System.Globalization;

namespace Redoubt.Processes;

/// <summary>
/// A file in a storage copy's folder that names the successor, the volume that has replaced this one (docs/decisions/0288). The file is
/// read at each use and never cached, because a user can withdraw the record by deleting the file.
/// </summary>
/// <param name="Volume">The successor's volume id, which is the file's first line.</param>
/// <param name="Since">The file's second line: a time before which the successor had no commit of its own. Null: not known.</param>
internal sealed record SuccessorFile(string Volume, DateTimeOffset? Since)
{
    public const string Name = "successor-1";

    private static readonly Lock Gate = new();

    /// <returns>Null if the volume has no successor.</returns>
    public static SuccessorFile? Read(string folder) =>
        File.Exists(PathIn(folder)) && File.ReadAllText(PathIn(folder)).Split('\n', StringSplitOptions.TrimEntries) is var lines
            ? new(lines[0], DateTimeOffset.TryParse(lines.ElementAtOrDefault(1), CultureInfo.InvariantCulture, out var time) ? time : null)
            : null;

    public static void Delete(string folder) => File.Delete(PathIn(folder));

    /// <summary>Writes the file durably. If the file already names the same successor, it stays as it is, with its earlier time.</summary>
    /// <exception cref="ArgumentException"><see cref="Volume"/> is not a volume id.</exception>
    public void Write(string folder)
    {
        if (!Guid.TryParse(Volume, out _))
        {
            throw new ArgumentException("the successor must be a volume id");
        }

        lock (Gate)
        {
            if (Read(folder)?.Volume != Volume)
            {
                WholeFile.Replace(PathIn(folder), FormattableString.Invariant($"{Volume}\n{Since:O}\n"), isDurable: true);
            }
        }
    }

    private static string PathIn(string folder) => Path.Combine(folder, Name);
}

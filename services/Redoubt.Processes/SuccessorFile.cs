using System.Globalization;

namespace Redoubt.Processes;

/// <summary>
/// A file in a storage copy's folder that names the volume which has replaced this one (docs/decisions/0288). It is read at each use,
/// because a user withdraws it by deleting it.
/// </summary>
/// <param name="Volume">The first line.</param>
/// <param name="Since">The second line: until then the successor had no commit of its own. Null: not known.</param>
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

    /// <summary>An earlier record of the same successor stays.</summary>
    /// <exception cref="ArgumentException">The successor is no volume id.</exception>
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

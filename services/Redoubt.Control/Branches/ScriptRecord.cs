using System.Text;
using Redoubt.Wal;

namespace Redoubt.Control.Branches;

/// <summary>
/// The volume's record of the scripts that have committed in it or in its ancestors. It is a <see cref="KeptFile"/>, so children inherit
/// it, and it can be read before PostgreSQL starts. Format 1: a line <c>1</c>, then a line with the id of each script.
/// </summary>
/// <remarks>It is written after the commit, so it may lack a script that has run. The agent decides those.</remarks>
public static class ScriptRecord
{
    /// <summary>The path is among the statistics files, because storage keeps only files in the folders that it knows.</summary>
    public const string Path = KeptFile.Statistics + ".scripts";

    private const string Format = "1";

    /// <summary>Reads it from the small files of a volume; it is empty when there is none.</summary>
    /// <exception cref="InvalidOperationException">It is of a newer release.</exception>
    public static IReadOnlyList<string> Find(IEnumerable<(string Path, ReadOnlyMemory<byte> Contents)> files)
    {
        var contents = files.FirstOrDefault(file => file.Path == Path).Contents;
        return Encoding.UTF8.GetString(contents.Span).Split('\n', StringSplitOptions.RemoveEmptyEntries) switch
        {
            [] => [],
            [Format, .. var ids] => ids,
            _ => throw new InvalidOperationException(
                $"The volume's {Path} has a format that this release does not know; use the release that wrote it."),
        };
    }

    public static byte[] Encode(IEnumerable<string> ids) => Encoding.UTF8.GetBytes(string.Join('\n', ids.Prepend(Format)) + "\n");
}

using System.Globalization;
using Redoubt.Compute.Cache;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// Says beside a data directory that PostgreSQL ended cleanly in it, so that the next life may go on with it: with its slots, statistics, unlogged tables and
/// sequences, as users of PostgreSQL expect of a restart, and with a warm cache.
/// </summary>
/// <remarks>
/// Nothing of it was made durable, so it holds only as long as the kernel runs that has its files in memory, and only for that very folder: not for a copy, in
/// which holes may have become zeros. Whether the log has gone on since is for the reader to see (<see cref="ControlState.IsCleanEnd"/>).
/// </remarks>
internal sealed class CleanStop(string root, string volume, PgVersion version)
{
    private const string BootId = "/proc/sys/kernel/random/boot_id";

    /// <summary>Releases up to 0.3.0 accept no third line, and so never reuse a directory with deferred files.</summary>
    private const string Format = "2";

    private readonly string _path = root + ".clean";
    private readonly string _relations = root + ".relations";

    /// <summary>PostgreSQL ended cleanly.</summary>
    /// <param name="first">Where the log in its files begins.</param>
    /// <param name="facts">They have followed all of its WAL.</param>
    public void Leave(Lsn first, LogFacts facts)
    {
        File.WriteAllBytes(_relations, facts.Relations().Bytes);
        File.WriteAllText(_path, $"{Identity()}\n{first}\n{Format}\n");
    }

    /// <summary>Where the log of the directory begins, if PostgreSQL ended cleanly in it; null: it cannot be gone on with. It is asked once: from then on nobody knows.</summary>
    public State? Take()
    {
        try
        {
            string[] lines = File.ReadAllLines(_path);
            File.Delete(_path);
            var relations = lines is [_, _, Format] ? new ForkSizes(File.ReadAllBytes(_relations)) : null;
            File.Delete(_relations);
            return lines is [_, _] or [_, _, Format] && lines[0] == Identity() ? new State(Lsn.Parse(lines[1]), relations) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException or InvalidDataException)
        {
            return null;
        }
    }

    private string Identity()
    {
        var (inode, born) = NativeFile.Identity(root);
        return string.Create(CultureInfo.InvariantCulture, $"{volume} {(int)version} {File.ReadAllText(BootId).Trim()} {inode} {born}");
    }

    /// <param name="LogBegan">Where the WAL in the files begins.</param>
    /// <param name="Relations"><see cref="KnownRelations.ToList"/>; null from releases up to 0.3.0, which deferred no files.</param>
    public sealed record State(Lsn LogBegan, ForkSizes? Relations);
}

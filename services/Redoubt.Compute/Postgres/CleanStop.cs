using System.Globalization;
using Redoubt.Compute.Cache;
using Redoubt.Processes;
using Redoubt.Processes.PageMaps;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// Says beside a data directory that PostgreSQL ended cleanly in it, so that the next life may go on with it: with its slots, statistics, unlogged tables and
/// sequences, as users of PostgreSQL expect of a restart, and with a warm cache.
/// </summary>
/// <remarks>
/// Nothing of it was made durable, so it holds only as long as the kernel runs that has its files in memory, and only for that very folder: a copy may be of
/// any moment. Whether the log has gone on since is for the reader to see (<see cref="ControlState.IsCleanEnd"/>).
/// </remarks>
internal sealed class CleanStop(string root, string volume, PgVersion version)
{
    private const string BootId = "/proc/sys/kernel/random/boot_id";

    /// <summary>Earlier releases accept no other third line than their own, and so never take outdated bytes for pages.</summary>
    private const string Format = "3";

    /// <summary>Of release 0.4.0, which has no page map.</summary>
    private const string FormatWithoutMap = "2";

    private readonly string _path = root + ".clean";
    private readonly string _relations = root + ".relations";
    private readonly string _map = root + ".map";
    private readonly string _deferred = Path.Combine(root, DeferredFiles.SavedPath);

    /// <summary>PostgreSQL ended cleanly.</summary>
    /// <param name="first">Where the log in its files begins.</param>
    /// <param name="facts">They have followed all of its WAL.</param>
    /// <param name="map">Nobody changes it any more.</param>
    public void Leave(Lsn first, LogFacts facts, PageMap map)
    {
        SealedFile.Write(_relations, facts.Relations().Bytes);
        SealedFile.Write(_map, SavedMap.Of(map, withFiles: true).Bytes);
        SealedFile.Write(_deferred, File.ReadAllBytes(DeferredFiles.PathBeside(map.Location)));
        File.WriteAllText(_path, $"{Identity()}\n{first}\n{Format}\n");
    }

    /// <summary>Where the log of the directory begins, if PostgreSQL ended cleanly in it; null: it cannot be gone on with. It is asked once: from then on nobody knows.</summary>
    public State? Take()
    {
        try
        {
            string[] lines = File.ReadAllLines(_path);
            File.Delete(_path);
            var state = lines switch
            {
                [var identity, ..] when identity != Identity() => null,
                [_, var first] => new State(Lsn.Parse(first), null, null, null),
                [_, var first, FormatWithoutMap] =>
                    new State(Lsn.Parse(first), new ForkSizes(File.ReadAllBytes(_relations)), File.ReadAllBytes(_deferred), null),
                [_, var first, Format] => new State(
                    Lsn.Parse(first), new(SealedFile.Read(_relations)), SealedFile.Read(_deferred), new(SealedFile.Read(_map))),
                _ => null,
            };
            File.Delete(_relations);
            File.Delete(_map);
            File.Delete(_deferred);
            return state;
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
    /// <param name="Deferred">The list of <see cref="DeferredFiles"/>; null with <paramref name="Relations"/>.</param>
    /// <param name="Pages">Null from releases up to 0.4.0.</param>
    public sealed record State(Lsn LogBegan, ForkSizes? Relations, byte[]? Deferred, SavedMap? Pages);
}

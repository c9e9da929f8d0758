using Microsoft.Win32.SafeHandles;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>
/// Gives up PostgreSQL's own log when room is short: storage has it. PostgreSQL itself does so only after a checkpoint, which it cannot finish while its log finds no room.
/// </summary>
/// <remarks>A file keeps its first page, by which PostgreSQL knows it, and what prepared transactions wrote, which PostgreSQL reads there until a checkpoint has put it into
/// files of its own. Reads of the rest fail (<c>cache_page.log_gone</c> in pgshim's cache.h). The evictor's thread calls it.</remarks>
/// <param name="root">The data directory.</param>
/// <param name="page">Shared with pgshim.</param>
/// <param name="locks">Shared with pgshim.</param>
/// <param name="facts">Knows the prepared transactions.</param>
/// <param name="handled">End of the log that is on a write quorum; on a replica, that is replayed.</param>
internal sealed class LocalLog(string root, CachePage page, FileLocks locks, LogFacts facts, Func<Lsn> handled)
{
    private readonly string _folder = Path.Combine(root, "pg_wal");
    private ulong _gone;
    private ulong _heldFrom = ulong.MaxValue;
    private Lsn _discardedAt;

    /// <summary>Any thread may read it: the files may lack the log before it.</summary>
    public Lsn Gone { get => new(Volatile.Read(ref _gone)); private set => Volatile.Write(ref _gone, value.Value); }

    /// <summary>How many bytes of the newest log <see cref="Discard"/> leaves. Without it or its answer, that leaves all.</summary>
    public Func<long?>? WantedBytes { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Storage keeps the log from here on for this server, so slots do not need it in the files. Any thread may set it.</summary>
    public Lsn HeldFrom { get => new(Volatile.Read(ref _heldFrom)); set => Volatile.Write(ref _heldFrom, value.Value); }

    /// <summary>Where PostgreSQL's oldest file begins; invalid: it has none.</summary>
    public Lsn Oldest => Files() is [var oldest, ..] ? oldest.Start : Lsn.Invalid;

    /// <summary>True where slots hold no log here, because their decoders get it from storage again.</summary>
    public bool IgnoresSlots { get; init; }

    /// <summary>Frees what the files have, the oldest first.</summary>
    /// <param name="wanted">Bytes.</param>
    /// <param name="kept">So many bytes of the newest log stay, for standbys that have no slot.</param>
    /// <param name="evenOfSlots">Log that replication slots need, too: their consumers cannot go on.</param>
    /// <returns>Bytes freed.</returns>
    public long Free(long wanted, long kept, bool evenOfSlots)
    {
        ulong end = handled().Value, stays = Math.Max((ulong)kept, WalAddress.PageSize); // the replay may look at the last page again
        if (end < stays)
        {
            return 0;
        }

        Lsn upTo = WalAddress.PageStart(new Lsn(end - stays));
        if (upTo <= Gone)
        {
            return 0;
        }

        if (!evenOfSlots && !IgnoresSlots && NeededBySlots(Gone) is var needed && needed < upTo
            && (needed < HeldFrom || facts.HasSeenHugeRecord))
        {
            upTo = WalAddress.PageStart(needed);
        }

        return FreeUpTo(upTo, wanted);
    }

    /// <summary>Frees whole files although there is room, so that the kernel need not write them. One finished file stays.</summary>
    /// <returns>Bytes freed.</returns>
    public long Discard()
    {
        Lsn current = WalAddress.SegmentStart(handled());
        if (current == _discardedAt)
        {
            return 0;
        }

        if (WantedBytes?.Invoke() is not { } wanted || current.Value <= (ulong)wanted + WalAddress.SegmentSize)
        {
            return 0;
        }

        _discardedAt = current;

        // Storage has the log of every slot. Local files only serve their consumers faster.
        ulong needed = Math.Min(current.Value - Math.Max((ulong)wanted, WalAddress.SegmentSize), NeededBySlots(Lsn.Invalid).Value);
        Lsn upTo = WalAddress.SegmentStart(new Lsn(needed));
        return upTo > Gone ? FreeUpTo(upTo, long.MaxValue) : 0;
    }

    private long FreeUpTo(Lsn upTo, long wanted)
    {
        long freed = 0;
        var files = Files();
        if (files.Count > 0)
        {
            facts.ForgetPrepared(files[0].Start);
        }

        foreach (var (path, start) in files)
        {
            if (freed >= wanted || start >= upTo)
            {
                break;
            }

            if (start + WalAddress.SegmentSize > Gone)
            {
                freed += Free(path, start, upTo);
            }
        }

        page.AddRoom(freed);
        return freed;
    }

    /// <summary>Removes the files that have nothing any more; PostgreSQL has ended, and <see cref="Free"/> is not called again.</summary>
    /// <param name="first">Where the log in the files began.</param>
    /// <returns>Where it begins now.</returns>
    public Lsn Tidy(Lsn first)
    {
        foreach (var (path, start) in Files())
        {
            if (start + WalAddress.SegmentSize <= Gone)
            {
                File.Delete(path);
            }
        }

        if (first >= Gone)
        {
            return first;
        }

        // It has what came before the former beginning, and pgshim would serve that for the new one.
        File.Delete(Path.Combine(_folder, ".earlier"));
        return Gone;
    }

    private long Free(string path, Lsn start, Lsn upTo)
    {
        SafeFileHandle file;
        try
        {
            file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (FileNotFoundException)
        {
            return 0; // a checkpoint has removed it
        }

        using (file)
        {
            long before = LocalFiles.AllocatedOf(path);
            ulong inode = NativeFile.Identity(file).Inode;
            ulong at = Math.Max(Gone.Value, start.Value + WalAddress.PageSize);
            Gone = upTo < start + WalAddress.SegmentSize ? upTo : start + WalAddress.SegmentSize;
            page.SetLogGone(Gone);
            locks.Enter(inode);
            try
            {
                // A checkpoint renames a file under this lock, to write it again. No name comes twice.
                if (!File.Exists(path))
                {
                    return 0;
                }

                foreach (var (from, to) in facts.Prepared(new Lsn(at), Gone))
                {
                    Punch(file, start, at, WalAddress.PageStart(from).Value);
                    at = Math.Max(at, WalAddress.PageStart(to + (WalAddress.PageSize - 1)).Value);
                }

                Punch(file, start, at, Gone.Value);
            }
            finally
            {
                locks.Exit(inode);
            }

            return Math.Max(0, before - LocalFiles.AllocatedOf(path));
        }
    }

    private static void Punch(SafeFileHandle file, Lsn start, ulong from, ulong to)
    {
        if (to > from)
        {
            _ = NativeFile.PunchHole(file, (long)(from - start.Value), (long)(to - from));
        }
    }

    /// <summary>From where on. A slot whose log has gone, before <paramref name="from"/>, holds none, until PostgreSQL sees that.</summary>
    public Lsn NeededBySlots(Lsn from)
    {
        string slots = Path.Combine(root, KeptFile.Slots);
        var needed = new Lsn(ulong.MaxValue);
        foreach (string slot in Directory.Exists(slots) ? Directory.EnumerateDirectories(slots) : [])
        {
            try
            {
                if (KeptFile.RestartOf(File.ReadAllBytes(Path.Combine(slot, "state"))) is { IsValid: true } restart && restart < needed && restart >= from)
                {
                    needed = restart;
                }
            }
            catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
            {
                // Dropped.
            }
        }

        return needed;
    }

    /// <summary>The oldest first.</summary>
    private List<(string Path, Lsn Start)> Files()
    {
        var files = new List<(string Path, Lsn Start)>();
        foreach (string path in Directory.Exists(_folder) ? Directory.GetFiles(_folder) : [])
        {
            if (WalAddress.TryParseSegmentFileName(Path.GetFileName(path.AsSpan()), out _, out Lsn start))
            {
                files.Add((path, start));
            }
        }

        files.Sort((a, b) => a.Start.CompareTo(b.Start));
        return files;
    }
}

using System.Buffers.Binary;
using System.Globalization;
using Redoubt.Compute.Cache;
using Redoubt.Processes;
using Redoubt.Processes.PageMaps;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// Writes a data directory as of one LSN: every relation and SLRU file a hole of the right size, the small files, and a pg_control with a log
/// that begins with the given checkpoint. Most relation files are only listed (<see cref="DeferredFiles"/>).
/// </summary>
/// <remarks>
/// Unlogged relations are reset as after a crash: the main fork becomes a copy of the init fork, as real data; their other forks are left out.
/// </remarks>
public sealed class DataDirectory(string root, PgVersion version, OsAccount owner)
{
    private static readonly string[] Folders =
    [
        "global", "pg_wal", "pg_wal/archive_status", "pg_wal/summaries", "pg_commit_ts", "pg_dynshmem", "pg_notify", "pg_serial", "pg_snapshots",
        "pg_subtrans", "pg_twophase", "pg_multixact", "pg_multixact/members", "pg_multixact/offsets", "base", "pg_replslot", "pg_tblspc", "pg_stat",
        "pg_stat_tmp", "pg_xact", "pg_logical", "pg_logical/snapshots", "pg_logical/mappings",
    ];

    /// <summary>PostgreSQL believes every file that it finds in these.</summary>
    private static readonly string[] RenewedFolders = ["pg_twophase", "pg_logical"];

    private const UnixFileMode PrivateFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const int FilesAtOnce = 8;
    private const int MostLeft = 4;
    private const int SpareFiles = 10_000;
    private static readonly EnumerationOptions NotThroughLinks = new() { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };
    private const string EarlierLog = "pg_wal/.earlier"; // pgshim's log_reads.c
    private const string EmptiedMark = ".emptied";
    private const uint ReplicationStateMagic = 0x1257DADE; // origin.c

    private readonly HashSet<string> _folders = [];

    public string Root => root;

    /// <summary>Gets the files and pages that are written; null for a server that runs without pgshim.</summary>
    public PageMap? Map { get; set; }

    /// <summary>Where discarded folders are until they are deleted.</summary>
    private string Attic => root + ".old";

    /// <summary>Moves the old directory away and makes a new empty one with PostgreSQL's folders.</summary>
    /// <returns>Where the old one is; null: there was none.</returns>
    public string? Recreate()
    {
        string? old = Discard(root);
        _folders.Clear();
        MakeFolder(root);
        MakeRoom(0);
        foreach (string folder in Folders)
        {
            MakeFolder(Path.Combine(root, folder));
        }

        return old;
    }

    /// <summary>Moves a folder beside the data directory away, if it is there, until <see cref="DeleteDiscarded"/>.</summary>
    /// <returns>Where it is then; null: it was not there.</returns>
    public string? Discard(string folder)
    {
        if (!Directory.Exists(folder))
        {
            return null;
        }

        Directory.CreateDirectory(Attic);
        string away = Path.Combine(Attic, string.Create(CultureInfo.InvariantCulture, $"{DateTime.UtcNow.Ticks:x16}-{Guid.NewGuid():N}"));
        Directory.Move(folder, away);
        return away;
    }

    /// <summary>Up to where the log is in the files of a discarded data directory; 0: nobody knows.</summary>
    public ulong WrittenIn(string folder) =>
        Path.Combine(folder, "global/pg_control") is var file && File.Exists(file) ? ControlState.RedoOf(version, File.ReadAllBytes(file)).Value : 0;

    /// <summary>Discarded data directories whose pages may still be used, the newest first.</summary>
    /// <param name="newest">The one that was discarded just now; null: from now on none can be used.</param>
    /// <param name="pages">Its local pages.</param>
    internal IReadOnlyList<LeftFolder> Left(LeftFolder? newest, SavedMap? pages = null)
    {
        newest = newest is not null && Directory.Exists(newest.Path) ? newest : null; // it went where room was short
        if (newest is not null)
        {
            // At once, or pages would have to make room for it.
            string log = Path.Combine(newest.Path, "pg_wal");
            if (Directory.Exists(log))
            {
                _ = new DeletedFolder(log).DisposeLaterAsync();
            }

            newest.Save(pages!);
        }

        var left = Directory.Exists(Attic) ? Directory.EnumerateDirectories(Attic).OrderDescending(StringComparer.Ordinal).Select(LeftFolder.Load).OfType<LeftFolder>().ToList() : [];
        int kept = newest is null ? 0 : MostLeft;
        left.Skip(kept).ToList().ForEach(f => LeftFolder.Forget(f.Path));
        return [.. left.Take(kept)];
    }

    /// <summary>Frees the space of discarded files at once, and deletes those discarded so long ago.</summary>
    /// <remarks>The files stay for a while, empty: ext4 without a journal looks past inodes deleted in the last minutes, one by one, whenever a file is
    /// made, and the next data directory is a thousand files.</remarks>
    public void DeleteDiscarded(TimeSpan age)
    {
        if (!Directory.Exists(Attic))
        {
            return;
        }

        try
        {
            long before = (DateTime.UtcNow - age).Ticks;
            foreach (string folder in Directory.EnumerateDirectories(Attic))
            {
                bool isLeft = age > TimeSpan.Zero && LeftFolder.Load(folder) is not null;
                if (!isLeft && (!long.TryParse(Path.GetFileName(folder).Split('-')[0], NumberStyles.HexNumber, CultureInfo.InvariantCulture, out long discarded)
                    || discarded <= before))
                {
                    Directory.Delete(folder, recursive: true);
                    continue;
                }

                // Otherwise each start would open all files of all recent starts.
                string mark = Path.Combine(folder, EmptiedMark);
                if (File.Exists(mark))
                {
                    continue;
                }

                foreach (string file in Directory.EnumerateFiles(folder, "*", NotThroughLinks))
                {
                    if (!isLeft || !RelPath.TryParse(file.AsSpan(folder.Length + 1), out var first) || first.Fork != Fork.Main)
                    {
                        Empty(file);
                    }
                }

                if (!isLeft)
                {
                    TryCreate(mark);
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Tried again after the next start.
        }
    }

    private static void TryCreate(string file)
    {
        try
        {
            File.WriteAllBytes(file, []);
        }
        catch (IOException)
        {
            // A full disk must not keep the other folders from being emptied.
        }
    }

    private static void Empty(string file)
    {
        if (!Path.GetFileName(file).StartsWith(LeftFolder.Mark, StringComparison.Ordinal))
        {
            using var handle = File.OpenHandle(file, FileMode.Open, FileAccess.Write);
            RandomAccess.SetLength(handle, 0);
        }
    }

    /// <summary>Writes everything of <paramref name="data"/>.</summary>
    /// <param name="data">From storage.</param>
    /// <param name="initPages">All pages of an init fork, for unlogged relations.</param>
    public void Write(BootstrapData data, IReadOnlyDictionary<RelFileLocator, byte[]> initPages)
    {
        if (data.IsPartial)
        {
            throw new InvalidOperationException("a data directory needs the sizes of all relations");
        }

        MakeRoom(data.Forks.Count + data.Files.Count + data.Prepared.Count);
        WriteSmallFiles(data);
        MakeSparseFiles(data);
        foreach (var (rel, pages) in initPages)
        {
            WritePages(RelPath.RelationFile(version, rel, Fork.Main), pages);
        }
    }

    /// <summary>
    /// For a directory that is reused: replaces what the page map does not prove by what storage has. The files of replication slots are
    /// only deleted.
    /// </summary>
    public void RenewSmallFiles(BootstrapData data)
    {
        _folders.Clear();
        foreach (string folder in Folders)
        {
            MakeFolder(Path.Combine(root, folder));
        }

        foreach (string folder in RenewedFolders)
        {
            Array.ForEach(Directory.GetFiles(Path.Combine(root, folder), "*", NotThroughLinks), File.Delete);
        }

        Array.ForEach(Directory.GetDirectories(Path.Combine(root, KeptFile.Slots)), slot => Directory.Delete(slot, recursive: true));
        WriteSmallFiles(data);
    }

    private void WriteSmallFiles(BootstrapData data)
    {
        foreach (uint oid in data.Tablespaces)
        {
            MakeFolder(Path.Combine(root, "pg_tblspc", oid.ToString(CultureInfo.InvariantCulture), RelPath.TablespaceVersionFolder(version))); // pgshim's tablespaces.c says why here
        }

        byte[] versionFile = [.. ((int)version).ToString(CultureInfo.InvariantCulture).Select(c => (byte)c), (byte)'\n'];
        WriteFile("PG_VERSION", versionFile);
        var files = data.Files.Select(file => file.Path).ToHashSet();
        foreach (var database in data.Databases.Select(each => new DatabaseId(each.SpcOid, each.Oid)))
        {
            // Outside a database's own tablespace, the file would keep that tablespace from being dropped.
            MakeFolder(Path.Combine(root, RelPath.DatabaseFolder(version, database)));
            if (files.Contains(RelPath.RelationMap(version, database)))
            {
                WriteFile($"{RelPath.DatabaseFolder(version, database)}/PG_VERSION", versionFile);
            }
        }

        foreach (var (path, contents) in data.Files)
        {
            if (IsSafe(path) && !KeptFile.Is(path))
            {
                WriteFile(path, contents.Span);
            }
        }

        foreach (var (fullXid, state) in data.Prepared)
        {
            WriteFile($"pg_twophase/{fullXid:X16}", WithCrc(state.Span));
        }

        if (data.Origins.Count > 0)
        {
            WriteFile("pg_logical/replorigin_checkpoint", OriginFile(data.Origins));
        }
    }

    /// <summary>Old directories go before the new one is written where both would be tight.</summary>
    /// <param name="files">That will be made.</param>
    private void MakeRoom(long files)
    {
        var (free, size, freeFiles) = NativeFile.Room(root);
        if (free < size / 32 || freeFiles < (2 * files) + SpareFiles)
        {
            DeleteDiscarded(TimeSpan.Zero);
        }
    }

    /// <summary>Writes pg_control and the log that begins at the checkpoint.</summary>
    public void WriteControl(ControlState control, in ShutdownCheckpoint checkpoint)
    {
        foreach (var segment in control.MakeWalSegments(version, checkpoint))
        {
            string path = Path.Combine(root, "pg_wal", segment.Name);
            NativeFile.CreateSparse(path, WalAddress.SegmentSize, owner);
            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write);
            foreach (var (offset, bytes) in segment.Pieces)
            {
                RandomAccess.Write(file, bytes, offset);
            }
        }

        WriteFile("global/pg_control", control.MakeControlFile(version, checkpoint));
    }

    /// <summary>Gives unlogged relations the contents that a standby does not have: those of their init forks.</summary>
    /// <param name="data">From storage.</param>
    /// <param name="readInitForks">Reads all pages of all init forks.</param>
    public void CompleteUnlogged(BootstrapData data, Func<IReadOnlyDictionary<RelFileLocator, byte[]>> readInitForks)
    {
        // One that was deleted from outside had rows. It stays in the map, and its reads fail.
        bool IsMissing(RelFileLocator rel) => Map!.Look(FileId.Of(RelPath.RelationFile(version, rel, Fork.Main)), MapEntry.OfFile).Serial == 0;
        if (data.Forks.InitForks().Any(f => IsMissing(f.Rel)))
        {
            foreach (var (rel, pages) in readInitForks())
            {
                if (IsMissing(rel))
                {
                    WritePages(RelPath.RelationFile(version, rel, Fork.Main), pages);
                }
            }
        }
    }

    /// <summary>The pg_control that is there; null: none.</summary>
    public byte[]? ReadControl()
    {
        string path = Path.Combine(root, "global/pg_control");
        return File.Exists(path) ? File.ReadAllBytes(path) : null;
    }

    /// <summary>Puts what was written before the checkpoint on its page: PostgreSQL writes that page again, with all that is on it.</summary>
    /// <param name="at">Start of the page.</param>
    /// <param name="log">From there to the checkpoint.</param>
    /// <param name="timeline">In the file's name.</param>
    public void WriteLogBefore(Lsn at, ReadOnlySpan<byte> log, uint timeline)
    {
        using var file = File.OpenHandle(Path.Combine(root, "pg_wal", WalAddress.SegmentFileName(timeline, at)), FileMode.Open, FileAccess.Write);
        RandomAccess.Write(file, log, WalAddress.SegmentOffset(at));
    }

    /// <summary>Writes log behind that of PostgreSQL, which does not run.</summary>
    /// <param name="at">Where that ends.</param>
    /// <param name="log">From there on.</param>
    /// <param name="timeline">In the files' names.</param>
    public void ContinueLog(Lsn at, ReadOnlySpan<byte> log, uint timeline)
    {
        while (!log.IsEmpty)
        {
            string path = Path.Combine(root, "pg_wal", WalAddress.SegmentFileName(timeline, at));
            if (!File.Exists(path))
            {
                NativeFile.CreateSparse(path, WalAddress.SegmentSize, owner);
            }

            int offset = WalAddress.SegmentOffset(at), here = Math.Min(log.Length, WalAddress.SegmentSize - offset);
            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write);
            RandomAccess.Write(file, log[..here], offset);
            log = log[here..];
            at += (ulong)here;
        }
    }

    /// <summary>Writes the file from which pgshim answers reads of log from before the bootstrap, whole or not at all.</summary>
    /// <param name="from">Start of the first page that there is; those before are zeros, which pgshim gives to nobody.</param>
    /// <param name="log">From there on.</param>
    /// <param name="takeRoom">Waits for so many bytes of the disk's budget, and takes them.</param>
    public Task WriteEarlierLogAsync(Lsn from, ReadOnlySpan<byte> log, Func<int, Task> takeRoom) =>
        WriteInPiecesAsync(EarlierLog, LogFile(from, log), takeRoom);

    /// <summary>Writes a log file from before the bootstrap, whole or not at all.</summary>
    /// <param name="from">As for <see cref="WriteEarlierLogAsync"/>.</param>
    /// <param name="log">From there to its end.</param>
    /// <param name="control">Timeline and system.</param>
    /// <param name="takeRoom">As for <see cref="WriteEarlierLogAsync"/>.</param>
    public Task WriteLogFileAsync(Lsn from, ReadOnlySpan<byte> log, ControlState control, Func<int, Task> takeRoom)
    {
        // PostgreSQL looks at the header of a file's first page before it reads any other.
        var first = new LogImage(version, control.Timeline, control.SystemIdentifier, WalAddress.SegmentStart(from));
        first.FillTo(WalAddress.SegmentStart(from) + (from == WalAddress.SegmentStart(from) ? 0UL : WalAddress.PageSize));
        string path = $"pg_wal/{WalAddress.SegmentFileName(control.Timeline, from)}";
        return WriteInPiecesAsync(path, LogFile(from, log, first.Bytes.Span), takeRoom);
    }

    private static byte[] LogFile(Lsn from, ReadOnlySpan<byte> log, ReadOnlySpan<byte> firstPage = default)
    {
        var file = new byte[WalAddress.SegmentOffset(from) + log.Length];
        firstPage.CopyTo(file);
        log.CopyTo(file.AsSpan(WalAddress.SegmentOffset(from)));
        return file;
    }

    /// <summary>A WAL file can exceed the disk's whole reserve, so pages are evicted for it piece by piece.</summary>
    private async Task WriteInPiecesAsync(string path, byte[] contents, Func<int, Task> takeRoom)
    {
        const int PieceLength = 1 << 20;
        string temporary = Path.Combine(root, path + ".new");
        try
        {
            WriteFile(path + ".new", []);
            using (var file = File.OpenHandle(temporary, FileMode.Open, FileAccess.Write))
            {
                for (int at = 0; at < contents.Length; at += PieceLength)
                {
                    int length = Math.Min(PieceLength, contents.Length - at);
                    await takeRoom(length).ConfigureAwait(false);
                    RandomAccess.Write(file, contents.AsSpan(at, length), at);
                }
            }

            File.Move(temporary, Path.Combine(root, path), overwrite: true);
        }
        finally
        {
            File.Delete(temporary);
        }
    }

    /// <summary>True when what is before the bootstrap in its log file is there.</summary>
    public bool HasEarlierLog => File.Exists(Path.Combine(root, EarlierLog));

    /// <summary>Writes one small file, if it is not there.</summary>
    public void WriteMissing(string path, ReadOnlySpan<byte> contents)
    {
        if (IsSafe(path) && !File.Exists(Path.Combine(root, path)))
        {
            WriteFile(path, contents);
        }
    }

    /// <summary>Where the log in the files begins by now: PostgreSQL removes the oldest.</summary>
    /// <param name="first">Where it began.</param>
    /// <param name="end">End of the log.</param>
    /// <param name="timeline">In the files' names.</param>
    public Lsn LogBegins(Lsn first, Lsn end, uint timeline)
    {
        while (first < end && !HasLogFile(first, timeline))
        {
            first = WalAddress.SegmentStart(first) + WalAddress.SegmentSize;
        }

        return first;
    }

    /// <summary>True when the log file in which a position is is there.</summary>
    public bool HasLogFile(Lsn position, uint timeline) => File.Exists(Path.Combine(root, "pg_wal", WalAddress.SegmentFileName(timeline, position)));

    /// <summary>Writes one small file, owner read and write.</summary>
    public void WriteFile(string path, ReadOnlySpan<byte> contents)
    {
        string full = Path.Combine(root, path);
        MakeFolder(Path.GetDirectoryName(full)!);

        // ext4 sends a file that was emptied and written again to the disk at once, which a wake should not wait for.
        if (File.Exists(full) && contents.SequenceEqual(File.ReadAllBytes(full)))
        {
            return;
        }

        using (var file = File.OpenHandle(full, FileMode.Create, FileAccess.Write))
        {
            RandomAccess.Write(file, contents, 0);
        }

        File.SetUnixFileMode(full, PrivateFile);
        NativeFile.ChangeOwner(full, owner);
    }

    /// <summary>Writes the list of <see cref="DeferredFiles"/>.</summary>
    public void WriteDeferred(byte[] list)
    {
        string path = DeferredFiles.PathBeside(Map!.Location);
        NativeFile.CreateZeroed(path, list.Length, owner);
        File.WriteAllBytes(path, list);
    }

    /// <summary>Writes a file of an unlogged relation.</summary>
    private void WritePages(string path, ReadOnlySpan<byte> pages)
    {
        WriteFile(path, pages);
        Map?.SetLength(path, pages.Length);
        Map?.Pin(FileId.Of(path), 0, pages);
    }

    /// <summary>Bytes of a file of pages; null if there is none.</summary>
    public long? LengthOf(string path)
    {
        if (Map?.Look(FileId.Of(path), MapEntry.OfFile) is { Serial: not 0 } entry)
        {
            return entry.Length;
        }

        return new FileInfo(Path.Combine(root, path)) is { Exists: true } file ? file.Length : null;
    }

    /// <summary>Makes all pages of a free space map absent, and extends it to so many.</summary>
    public void ResetFreeSpace(in RelFileLocator rel, long leastBlocks)
    {
        for (uint segment = 0; ; segment++, leastBlocks -= RelPath.SegmentBlocks)
        {
            string name = RelPath.RelationFile(version, rel, Fork.FreeSpaceMap, segment);
            long length = Math.Max(Math.Min(leastBlocks, RelPath.SegmentBlocks) * PageRedo.PageSize, LengthOf(name) ?? 0);
            if (length == 0)
            {
                return;
            }

            MakeAbsent(name, length);
        }
    }

    /// <summary>Makes a file whose pages are all absent, in place of any that has its name.</summary>
    public void MakeAbsent(string path, long length)
    {
        NativeFile.CreateSparse(Path.Combine(root, path), length, owner);
        Map?.Forget(path);
        Map?.SetLength(path, length);
    }

    /// <summary>Several at once: making a file waits for the file system's journal, which storage next door keeps busy.</summary>
    private void MakeSparseFiles(BootstrapData data)
    {
        var unlogged = data.Forks.Where(f => f.Fork == Fork.Init);
        var forks = unlogged.Count == 0 ? data.Forks : data.Forks.Where(f => f.Fork == Fork.Init || !unlogged.IsUnlogged(f.Rel));
        DatabaseId last = default;
        foreach (var fork in forks.All)
        {
            if (fork.Fork < Fork.SlruXact && fork.Rel.Database != last)
            {
                last = fork.Rel.Database;
                MakeFolder(Path.Combine(root, RelPath.DatabaseFolder(version, last)));
            }
        }

        if (Map is not null)
        {
            WriteDeferred(DeferredFiles.Encode(forks.Where(DeferredFiles.CanDefer), version));
            forks = forks.Where(f => !DeferredFiles.CanDefer(f));
        }

        Parallel.For(0, forks.Count, new ParallelOptions { MaxDegreeOfParallelism = FilesAtOnce }, i =>
        {
            var fork = forks.All[i];
            if (fork.Fork >= Fork.SlruXact)
            {
                MakeSlru(fork.Fork, fork.Blocks, data.SlruFiles.GetValueOrDefault(fork.Fork) ?? []);
            }
            else
            {
                MakeFork(fork.Rel, fork.Fork, fork.Blocks);
            }
        });
    }

    private void MakeFork(in RelFileLocator rel, Fork fork, uint blocks)
    {
        for (uint segment = 0; ; segment++)
        {
            uint left = blocks - (segment * RelPath.SegmentBlocks);
            uint here = Math.Min(left, RelPath.SegmentBlocks);
            MakeAbsent(RelPath.RelationFile(version, rel, fork, segment), (long)here * PageRedo.PageSize);
            if (left <= RelPath.SegmentBlocks)
            {
                return;
            }
        }
    }

    private void MakeSlru(Fork slru, uint pages, IEnumerable<uint> files)
    {
        foreach (uint file in files)
        {
            uint here = Math.Min(RelPath.SlruPagesPerFile, pages - (file * RelPath.SlruPagesPerFile));
            MakeAbsent(RelPath.SlruFile(version, slru, file), here * (long)PageRedo.PageSize);
        }
    }

    private void MakeFolder(string folder)
    {
        if (!_folders.Add(folder))
        {
            return;
        }

        string? parent = Path.GetDirectoryName(folder);
        if (parent is not null && folder.Length > root.Length && !Directory.Exists(parent))
        {
            MakeFolder(parent);
        }

        PrivateFiles.CreateFolderOf(folder, owner);
    }

    /// <summary>A path from storage stays inside the data directory.</summary>
    private static bool IsSafe(string path) => !Path.IsPathRooted(path) && !path.Split('/').Contains("..");

    private static byte[] WithCrc(ReadOnlySpan<byte> contents)
    {
        var file = new byte[contents.Length + 4];
        contents.CopyTo(file);
        BinaryPrimitives.WriteUInt32LittleEndian(file.AsSpan(contents.Length), Crc32C.Compute(contents));
        return file;
    }

    /// <summary><c>ReplicationStateOnDisk</c> (origin.c): magic, per origin u16 and its remote LSN at offset 8, CRC-32C.</summary>
    private static byte[] OriginFile(IReadOnlyList<(ushort Origin, ulong RemoteLsn)> origins)
    {
        var file = new byte[4 + (16 * origins.Count)];
        BinaryPrimitives.WriteUInt32LittleEndian(file, ReplicationStateMagic);
        for (int i = 0; i < origins.Count; i++)
        {
            BinaryPrimitives.WriteUInt16LittleEndian(file.AsSpan(4 + (16 * i)), origins[i].Origin);
            BinaryPrimitives.WriteUInt64LittleEndian(file.AsSpan(4 + (16 * i) + 8), origins[i].RemoteLsn);
        }

        return WithCrc(file);
    }
}

using System.Diagnostics;
using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;

namespace Redoubt.Storage.LogFiles;

/// <summary>
/// One segment's log files: appending with one durable write for all frames given at once, reading by address, and
/// removal from the front. The sink learns of every durable frame.
/// </summary>
internal sealed partial class SegmentLog : IDisposable
{
    /// <summary>Twice the log that may wait to be applied before a writer is slowed down: the apply seldom reads from the disk.</summary>
    private const int RecentBytes = 16 << 20;

    private readonly IDisk _disk;
    private readonly string _folder;
    private readonly int _fileSize;
    private readonly ILogSink _sink;
    private readonly StorageMetrics.SegmentCounters _metrics;
    private readonly RecentLog _recent;
    private readonly Lock _filesLock = new();
    private readonly SortedDictionary<ulong, LogFile> _files = [];
    private readonly Queue<LogFile> _retired = new();
    private LogFile? _current;
    private Task<LogFile>? _next;
    private ulong _lastSequence;
    private long _bytes;

    /// <param name="disk">Where it is.</param>
    /// <param name="folder">Folder of its own.</param>
    /// <param name="fileSize">Bytes of a log file.</param>
    /// <param name="sink">Learns of durable frames; may be called before the constructor's caller has this instance.</param>
    /// <param name="metrics">Where durations and bytes are counted.</param>
    public SegmentLog(IDisk disk, string folder, int fileSize, ILogSink sink, StorageMetrics.SegmentCounters metrics)
    {
        _disk = disk;
        _writer = new DirectWriter(disk);
        _recent = new RecentLog((int)Math.Min(RecentBytes, 4L * fileSize));
        _folder = folder;
        _fileSize = fileSize;
        _sink = sink;
        _metrics = metrics;
        disk.CreateFolder(folder);
    }

    /// <summary>The volume's ID, from which a commit's trace ID derives.</summary>
    public string Volume { get; init; } = "";

    /// <summary>Set by drills: behave as if the disk were full.</summary>
    public bool PretendFull { get; set; }

    /// <summary>Whether the volume has space for frames; those that it refuses wait as after a failed write. Null: all are tried.</summary>
    public Func<IReadOnlyList<PendingAppend>, bool>? Admits { get; set; }

    /// <summary>Sizes new files by the load; null: all have the same size, and the next one is always prepared.</summary>
    public LogGrowth? Growth { get; set; }

    /// <summary>Bytes of all files, preallocated ones included.</summary>
    /// <remarks>Takes no lock: the ledger asks under its gate, and files are indexed and renamed under the lock of the files.</remarks>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>True while none of its files is open.</summary>
    public bool IsParked
    {
        get
        {
            lock (_filesLock)
            {
                return _isWriterParked && _files.Values.All(static file => file.Handle.IsParked);
            }
        }
    }

    /// <summary>Sequence of the newest file; 0: there is none.</summary>
    public ulong Newest
    {
        get
        {
            lock (_filesLock)
            {
                return _files.Count == 0 ? 0 : _files.Keys.Last();
            }
        }
    }

    /// <summary>Opens the files, gives every good frame to <paramref name="onFrame"/> and makes sure that all of them are durable.</summary>
    /// <param name="readBytes">So much of the newest log is read, and all that has no index. Damage in older files is found when their frames are read, or by
    /// the scrub.</param>
    /// <param name="onFrame">Gets every frame, oldest file first.</param>
    /// <param name="marks">Gets the marks of the files that are read.</param>
    /// <returns>Damage found; peers have the missing entries.</returns>
    /// <exception cref="LogFormatException">A file is of a newer format.</exception>
    public List<LogDamage> Open(long readBytes, Action<LogFrameBytes> onFrame, List<LogMark> marks)
    {
        foreach (string leftover in _disk.Files(_folder, ".new"))
        {
            _disk.Delete(leftover);
        }

        foreach (string index in _disk.Files(_folder, LogIndex.Extension))
        {
            if (!_disk.FileExists(Path.ChangeExtension(index, LogFile.Extension)))
            {
                _disk.Delete(index);
            }
        }

        foreach (string spare in _disk.Files(_folder, LogFile.SpareExtension))
        {
            OpenSpare(spare);
        }

        var damage = new List<LogDamage>();
        var files = new List<LogFile>();
        foreach (string path in _disk.Files(_folder, LogFile.Extension))
        {
            try
            {
                files.Add(LogFile.Open(_disk, path));
            }
            catch (LogFormatException e) when (e.IsDamage)
            {
                // The whole file is out of reach; its entries come back from peers. Kept aside for people.
                damage.Add(new LogDamage(path, 0, _fileSize));
                _disk.Move(path, path + ".damaged");
            }
        }

        // A process that died while it recycled a file has left it with its old name: the header says which one it is.
        files.Sort(static (a, b) => a.Sequence.CompareTo(b.Sequence));
        byte[] buffer = new byte[files.Count == 0 ? 0 : files.Max(f => f.Size)];
        int lastUsed = files.FindLastIndex(f => HasFrames(f)), firstRead = lastUsed;
        for (long newer = 0; firstRead >= 0 && newer < readBytes; firstRead--)
        {
            newer += files[firstRead].Size;
        }

        var ends = files.SelectMany(LogScanner.EndsIn).ToLookup(e => e.File, e => e.End);
        for (int i = 0; i < files.Count; i++)
        {
            var file = files[i];
            if (i <= firstRead && LogIndex.TryRead(_disk, file))
            {
                _files.Add(file.Sequence, file);
                foreach (var frame in file.Frames)
                {
                    onFrame(new LogFrameBytes(frame.Epoch, frame.From, null, frame.End,
                        new LogAddress(file.Sequence, frame.Offset, frame.Length)));
                }

                file.Frames.Clear();
                file.Frames.TrimExcess();
            }
            else if (i <= lastUsed)
            {
                LogIndex.Remove(_disk, file.Path);
                var torn = new List<LogDamage>();
                var found = LogScanner.Scan(file, i == lastUsed, ends[file.Sequence].Select(e => (int?)e).FirstOrDefault(), buffer, onFrame, torn);
                damage.AddRange(found);
                if (i == lastUsed)
                {
                    // Frames found may still be in the page cache of a process that died before its fsync.
                    file.Handle.DataSync();
                }

                if (file.Mark is { } mark)
                {
                    marks.Add(mark);
                }

                file.SyncedTo = file.End;
                _files.Add(file.Sequence, file);
                _current = file;
                file.IsSuspect = found.Count > 0;

                // What follows would prove that it was durable.
                torn.ForEach(Fill);
                if (i < lastUsed)
                {
                    Finish(file);
                }
            }
            else
            {
                _retired.Enqueue(file);
            }

            _lastSequence = Math.Max(_lastSequence, file.Sequence);
        }

        CountBytes();

        // Nor are names durable that such a process gave.
        _disk.SyncFolder(_folder);

        return damage;
    }

    /// <summary>Reads a frame back from the disk.</summary>
    /// <returns>Its bytes, undamaged, or null when they fail their CRC or the file is gone.</returns>
    public byte[]? Read(LogAddress at)
    {
        byte[] bytes = [];
        return TryRead(at, ref bytes, fromMemory: false) ? bytes : null;
    }

    /// <summary>Reads a frame into a buffer, which grows when it is too small.</summary>
    /// <param name="at">Where it is.</param>
    /// <param name="buffer">Gets it.</param>
    /// <param name="fromMemory">Take it from memory when it was written lately; else what is read is what the disk holds.</param>
    /// <returns>False when the frame fails its CRC or its file is gone.</returns>
    public bool TryRead(LogAddress at, ref byte[] buffer, bool fromMemory)
    {
        LogFile? file;
        lock (_filesLock)
        {
            _files.TryGetValue(at.File, out file);
        }

        if (file is null || at.Offset + at.Length > file.Size)
        {
            return false;
        }

        if (buffer.Length < at.Length)
        {
            buffer = GC.AllocateUninitializedArray<byte>(at.Length);
        }

        var bytes = buffer.AsSpan(0, at.Length);
        try
        {
            if (fromMemory && file.RecentBase is { } recent && _recent.TryRead(recent + at.Offset, bytes))
            {
                return LogFrame.Parse(bytes).Bytes.Length == bytes.Length;
            }

            int read = 0;
            while (read < bytes.Length)
            {
                int n = file.Handle.Read(bytes[read..], at.Offset + read);
                if (n == 0)
                {
                    return false;
                }

                read += n;
            }

            return LogFrame.Parse(bytes).Bytes.Length == bytes.Length;
        }
        catch (Exception e) when (e is LogFrameException or IOException or ObjectDisposedException)
        {
            return false;
        }
    }

    /// <summary>Frees the memory of the newest frames, which are read from the disk from now on.</summary>
    public void ReleaseMemory()
    {
        _recent.Clear();
        _checking = [];
    }

    /// <summary>Files at the front, oldest first, without the one being written: sequence, size, highest entry end.</summary>
    public List<(ulong Sequence, int Size, ulong MaxEnd)> Finished()
    {
        lock (_filesLock)
        {
            return [.. _files.Values.Where(f => f != _current).Select(f => (f.Sequence, f.Size, f.MaxEnd))];
        }
    }

    /// <summary>Removes all files up to and including a sequence; so many as <paramref name="spares"/> says are kept to be written again.</summary>
    public void RemoveUpTo(ulong sequence, int spares)
    {
        while (true)
        {
            LogFile? file;
            lock (_filesLock)
            {
                file = _files.Values.FirstOrDefault(f => f.Sequence <= sequence && f != _current);
                if (file is null)
                {
                    return;
                }

                _files.Remove(file.Sequence);
                try
                {
                    if (_retired.Count < spares && file.Size == _fileSize)
                    {
                        file.Retire();
                        _retired.Enqueue(file);
                        continue;
                    }
                }
                finally
                {
                    CountBytes();
                }
            }

            LogIndex.Remove(_disk, file.Path);
            Remove(file);
        }
    }

    /// <summary>Removes files that are kept to be written again, but for so many.</summary>
    public void KeepSpares(int spares)
    {
        while (TakeSpareBeyond(spares) is { } file)
        {
            Remove(file);
        }
    }

    private LogFile? TakeSpareBeyond(int spares)
    {
        lock (_filesLock)
        {
            var file = _retired.Count > spares ? _retired.Dequeue() : null;
            CountBytes();
            return file;
        }
    }

    private void CountBytes() => Volatile.Write(ref _bytes, _files.Values.Concat(_retired).Sum(f => (long)f.Size));

    /// <remarks>Under no lock: a file system may take long to free a file.</remarks>
    private void Remove(LogFile file)
    {
        using (file)
        {
            _disk.Delete(file.Path);
        }
    }

    /// <summary>A frame of a file turned out damaged: the next start reads the whole file.</summary>
    public void Distrust(ulong sequence)
    {
        lock (_filesLock)
        {
            if (_files.TryGetValue(sequence, out var file))
            {
                file.IsSuspect = true;
                LogIndex.Remove(_disk, file.Path);
            }
        }
    }

    /// <summary>Path of a file, for messages.</summary>
    public string PathOf(ulong sequence) => Path.Combine(_folder, LogFile.NameOf(sequence));

    /// <summary>Covers a damaged range, whose entries are stored again elsewhere, so that it is not found again.</summary>
    /// <remarks>Never beside a write of the appender: both would write the block that its last bytes are in.</remarks>
    public void Fill(LogDamage damage)
    {
        lock (_appendLock)
        {
            LogFile? file;
            lock (_filesLock)
            {
                file = _files.Values.FirstOrDefault(f => f.Path == damage.Path);
            }

            if (file is null)
            {
                return;
            }

            // An index that came back after a loss of power would name the filler as a frame.
            Distrust(file.Sequence);
            _disk.SyncFolder(_folder);
            if (damage.Offset >= LogFile.HeaderLength && damage.Length >= LogEnvelope.Length + 8)
            {
                Overwrite(file, new LogEnvelope(damage.Length - LogEnvelope.Length, file.Sequence, damage.Offset, damage.Offset, EnvelopeKind.Filler));
            }
        }
    }

    private static void Overwrite(LogFile file, LogEnvelope envelope)
    {
        Span<byte> bytes = stackalloc byte[LogEnvelope.Length];
        envelope.Write(bytes);
        file.Handle.Write(bytes, envelope.Offset);
        file.Handle.DataSync();
        file.TailChanged = true;
    }

    private void OpenSpare(string path)
    {
        try
        {
            var file = LogFile.Open(_disk, path);
            _lastSequence = Math.Max(_lastSequence, file.Sequence);
            _retired.Enqueue(file);
        }
        catch (LogFormatException)
        {
            _disk.Delete(path);
        }
    }

    /// <summary>A file is not written any more: what is known of it goes from memory into its index.</summary>
    private void Finish(LogFile file)
    {
        if (!file.IsSuspect)
        {
            LogIndex.Write(_disk, file);
        }

        file.Frames.Clear();
        file.Frames.TrimExcess();
    }

    private static bool HasFrames(LogFile file)
    {
        // The first envelope of a file always stands right after the header; a damaged one is still recognised by any envelope after it.
        var probe = new byte[64 << 10];
        for (long at = LogFile.HeaderLength; at < file.Size; at += probe.Length - LogEnvelope.Length)
        {
            int read = file.Handle.Read(probe, at);
            for (int i = 0; i + LogEnvelope.Length <= read; i += 8)
            {
                if (LogEnvelope.TryRead(probe.AsSpan(i), file.Sequence, (int)at + i, out _))
                {
                    return true;
                }
            }

            if (at == LogFile.HeaderLength && !probe.AsSpan(0, Math.Max(read, 1)).ContainsAnyExcept((byte)0))
            {
                return false;
            }
        }

        return false;
    }

    /// <summary>The next file to write: prepared ahead, else recycled, else made now. Only here and in the one task at <see cref="_next"/>, never in both at
    /// once, are files made, so no two makers use one name.</summary>
    private LogFile NextFile()
    {
        ulong sequence = ++_lastSequence;
        if (Interlocked.Exchange(ref _next, null) is { } next)
        {
            try
            {
                return next.GetAwaiter().GetResult();
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // Made below, with an error of its own if it fails again.
            }
        }

        return MakeFile(sequence, _fileSize, forBulk: false);
    }

    private LogFile MakeFile(ulong sequence, int size, bool forBulk)
    {
        LogFile? old;
        lock (_filesLock)
        {
            _retired.TryDequeue(out old);
            CountBytes();
        }

        if (old is not null && old.Size == size)
        {
            old.Recycle(_folder, sequence);
            return old;
        }

        if (old is not null)
        {
            Remove(old);
        }

        return LogFile.Create(_disk, _folder, sequence, size, forBulk);
    }

    private void Rotate(int footprint)
    {
        if (footprint > _fileSize - LogFile.HeaderLength)
        {
            throw new InvalidOperationException($"a frame that takes {footprint} bytes does not fit a log file of {_fileSize}");
        }

        long began = Stopwatch.GetTimestamp();
        bool isBulk = _current is { } last && last.BulkBytes > last.Size / 2;
        var file = NextFile();
        lock (_filesLock)
        {
            if (_current is { } finished)
            {
                if (!finished.IsGivenUp)
                {
                    _ends.Add(new LogFileEnd(finished.Sequence, finished.End));
                }

                Finish(finished);
            }

            _files[file.Sequence] = file;
            _current = file;
            CountBytes();
        }

        ulong following = _lastSequence + 1;
        if ((Growth is null ? _fileSize : Growth.SizeAfter(file.Size)) is { } size)
        {
            _next = _disk.Ahead(() => MakeFile(following, size, isBulk));
        }

        // Before any frame, durably: as long as these are not there, what is behind the earlier file's end is a tail that a crash tore.
        if (_ends.Count > 0)
        {
            WriteBeside(file, EnvelopeKind.FileEnd, _ends, LogFileEnd.Length, static (e, body) => e.Write(body));
            _ends.Clear();
        }

        _metrics.Rotated(Stopwatch.GetElapsedTime(began));
    }
}

using Microsoft.Win32.SafeHandles;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;
using Redoubt.Processes;

namespace Redoubt.Streaming.Sinks;

/// <summary>
/// Appends each event's value as a line to <c>TOPIC.jsonl</c>. A commit syncs the lines, and then the state with the files' lengths.
/// A new file gets its name only after its first commit, so every file that is ever cut or appended to is listed in the state.
/// </summary>
/// <param name="folder">Made when it is missing.</param>
/// <param name="reached">Lets a test crash at a step.</param>
internal sealed class FolderSink(string folder, Guid stream, ILogger logger, Action<FolderStep>? reached = null) : BlockingSink
{
    public const string Extension = ".jsonl";

    private const string LockName = ".redoubt-lock";
    private const string StagedPrefix = ".rdbt~";
    private const int WouldBlock = 11; // EWOULDBLOCK
    private const int OpenFiles = 128;
    private const int LeastSweepMs = 1000;

    private readonly FolderState _state = new(folder, stream, reached);
    private readonly CommittedLengths _lengths = new(folder);
    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(1 << 20);
    private SafeFileHandle? _lock;
    private long _sweepAt;

    protected override IReadOnlyDictionary<string, byte[]> Open(CancellationToken cancellationToken)
    {
        try
        {
            MakeFolder(Path.GetFullPath(folder));
            TakeLock();
            bool hasState = _state.Load();
            if (hasState)
            {
                Recover(cancellationToken);
            }
            else if (_lengths.Exists)
            {
                throw _state.Lost($"is missing, though the folder has a {CommittedLengths.FileName}");
            }

            foreach (string uncommitted in Directory.GetFiles(folder, StagedPrefix + "*"))
            {
                File.Delete(uncommitted);
            }

            // Last, since it needs the space that uncommitted lines took. The last commit may be in the page cache only.
            if (hasState)
            {
                _state.Rewrite();
                _lengths.Write(_state.Files);
            }

            return _state.Values.ToDictionary(v => v.Key, v => v.Value.ToArray(), StringComparer.Ordinal);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unwritable(e);
        }
    }

    protected override void Commit(EventBatch batch, IReadOnlyDictionary<string, byte[]> state, CancellationToken cancellationToken)
    {
        try
        {
            var lines = LinesByTopic(batch);
            bool isEmpty = lines.Count == 0 && state.Count == 0;
            CheckInPlace(sweep: isEmpty || Environment.TickCount64 >= _sweepAt);
            if (isEmpty)
            {
                return;
            }

            var added = lines.Keys.Where(topic => !_state.Files.ContainsKey(topic)).ToList();
            added.ForEach(CheckFree);
            var files = new Dictionary<string, FolderFile>(StringComparer.Ordinal);
            foreach (var group in lines.Chunk(OpenFiles))
            {
                cancellationToken.ThrowIfCancellationRequested();
                AppendDurably(batch, group, files);
            }

            if (added.Count > 0)
            {
                NativeIo.SyncDirectory(folder);
            }

            reached?.Invoke(FolderStep.LinesDurable);
            _state.Commit(files, state);
            reached?.Invoke(FolderStep.StateDurable);
            added.ForEach(GiveName);
            if (files.Count > 0)
            {
                _lengths.Write(_state.Files);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unwritable(e);
        }
    }

    protected override void Close()
    {
        _state.Dispose();
        _lock?.Dispose();
    }

    private static void MakeFolder(string path)
    {
        if (!Directory.Exists(path) && Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(path)) is { } parent)
        {
            MakeFolder(parent);
            Directory.CreateDirectory(path);
            NativeIo.SyncDirectory(parent);
        }
    }

    private static Dictionary<string, List<int>> LinesByTopic(EventBatch batch)
    {
        var lines = new Dictionary<string, List<int>>(StringComparer.Ordinal);
        string? topic = null;
        List<int>? ofTopic = null;
        var events = batch.Events;
        for (int i = 0; i < events.Length; i++)
        {
            ref readonly var item = ref events[i];
            if (item.ValueLength == 0)
            {
                continue;
            }

            if (!ReferenceEquals(topic, item.Topic) && !lines.TryGetValue(topic = item.Topic, out ofTopic))
            {
                lines[topic] = ofTopic = [];
            }

            ofTopic!.Add(i);
        }

        return lines;
    }

    private static StreamException Lost(string path, string how) => new(
        StreamReasons.PositionLost, $"The file '{path}' {how}: restore it, or create the stream again with an empty folder.");

    private string PathOf(string topic) => Path.Combine(folder, topic + Extension);

    private string StagedPathOf(string topic) => Path.Combine(folder, StagedPrefix + topic);

    private StreamException Unwritable(Exception cause) => new(
        StreamReasons.DestinationUnavailable, $"The folder '{folder}' cannot be written: {cause.Message.TrimEnd('.')}.", cause);

    private void TakeLock()
    {
        try
        {
            _lock = File.OpenHandle(Path.Combine(folder, LockName), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e) when (e.HResult == WouldBlock)
        {
            // Loading throws if the folder belongs to another stream. That is the better error, because no retry can cure it.
            _ = _state.Load();
            throw new StreamException(StreamReasons.DestinationUnavailable, $"Another process is writing to the folder '{folder}'.", e);
        }
    }

    private void Recover(CancellationToken cancellationToken)
    {
        if (_lengths.IsAheadOf(_state.Files))
        {
            throw _state.Lost($"lacks commits that {CommittedLengths.FileName} lists");
        }

        var longer = new List<string>();
        foreach (var (topic, committed) in _state.Files)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (File.Exists(StagedPathOf(topic)))
            {
                GiveName(topic);
            }

            using var file = OpenCommitted(topic, FileAccess.Read);
            if (RandomAccess.GetLength(file) > committed.Length)
            {
                longer.Add(topic);
            }
        }

        // Nothing is cut before every file has proved to match the state.
        foreach (string topic in longer)
        {
            using var file = OpenCommitted(topic, FileAccess.ReadWrite);
            long length = _state.Files[topic].Length;
            long uncommitted = RandomAccess.GetLength(file) - length;
            string path = PathOf(topic);
            RandomAccess.SetLength(file, length);
            NativeIo.DataSync(file);
            logger.CutUncommitted(uncommitted, path);
        }
    }

    /// <param name="sweep">Also checks the files that get no events.</param>
    private void CheckInPlace(bool sweep)
    {
        _state.CheckInPlace();
        if (NativeFile.Identity(Path.Combine(folder, LockName)) != NativeFile.Identity(_lock!))
        {
            throw new IOException($"its {LockName} was replaced");
        }

        if (sweep)
        {
            foreach (string topic in _state.Files.Keys)
            {
                OpenCommitted(topic, FileAccess.Read).Dispose();
            }

            _sweepAt = Environment.TickCount64 + Math.Max(LeastSweepMs, _state.Files.Count);
        }
    }

    private void CheckFree(string topic)
    {
        KafkaNames.CheckTopic(topic);
        if (Path.Exists(PathOf(topic)))
        {
            throw new StreamException(
                StreamReasons.DestinationRefused,
                $"The file {UserText.Quote(topic + Extension)} in '{folder}' was not written by this stream: move it away.");
        }
    }

    private void GiveName(string topic)
    {
        CheckFree(topic);
        File.Move(StagedPathOf(topic), PathOf(topic));
        reached?.Invoke(FolderStep.FileNamed);
    }

    /// <exception cref="StreamException">The file does not have the committed lines.</exception>
    private SafeFileHandle OpenCommitted(string topic, FileAccess access)
    {
        string path = PathOf(topic);
        var committed = _state.Files[topic];
        SafeFileHandle? file = null;
        try
        {
            file = File.OpenHandle(path, FileMode.Open, access, FileShare.ReadWrite | FileShare.Delete);
            long length = RandomAccess.GetLength(file);
            if (length < committed.Length)
            {
                throw Lost(path, $"has {length} of its {committed.Length} committed bytes");
            }

            if (FolderFile.Of(file, committed.Length) != committed)
            {
                throw Lost(path, "was replaced or changed");
            }

            var opened = file;
            file = null;
            return opened;
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw Lost(path, "was deleted");
        }
        finally
        {
            file?.Dispose();
        }
    }

    /// <summary>Writes all files before it syncs one, so that the device works on them together.</summary>
    private void AppendDurably(EventBatch batch, KeyValuePair<string, List<int>>[] group, Dictionary<string, FolderFile> files)
    {
        var open = new List<SafeFileHandle>(group.Length);
        try
        {
            foreach (var (topic, lines) in group)
            {
                var file = _state.Files.TryGetValue(topic, out var committed)
                    ? OpenCommitted(topic, FileAccess.ReadWrite)
                    : File.OpenHandle(StagedPathOf(topic), FileMode.CreateNew, FileAccess.ReadWrite, FileShare.ReadWrite);
                open.Add(file);
                if (RandomAccess.GetLength(file) != committed.Length)
                {
                    throw new IOException($"another program has appended to {UserText.Quote(topic + Extension)}");
                }

                files[topic] = FolderFile.Of(file, Append(file, committed.Length, batch, lines));
            }

            open.ForEach(NativeIo.DataSync);
        }
        finally
        {
            open.ForEach(file => file.Dispose());
        }
    }

    /// <returns>The file's new length.</returns>
    private long Append(SafeFileHandle file, long end, EventBatch batch, List<int> lines)
    {
        int filled = 0;
        var events = batch.Events;
        foreach (int line in lines)
        {
            var value = batch.ValueOf(events[line]).Span;
            while (value.Length >= _buffer.Length - filled)
            {
                int fits = _buffer.Length - filled;
                value[..fits].CopyTo(_buffer.AsSpan(filled));
                value = value[fits..];
                end = Write(file, end, _buffer.Length);
                filled = 0;
            }

            value.CopyTo(_buffer.AsSpan(filled));
            filled += value.Length;
            _buffer[filled++] = (byte)'\n';
        }

        return Write(file, end, filled);
    }

    private long Write(SafeFileHandle file, long end, int count)
    {
        RandomAccess.Write(file, _buffer.AsSpan(0, count), end);
        NativeIo.BeginWriteBack(file);
        reached?.Invoke(FolderStep.LinesWritten);
        return end + count;
    }
}

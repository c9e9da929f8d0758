using Redoubt.Protocol;
using Redoubt.Storage.Chain;

namespace Redoubt.Storage.LogFiles;

internal sealed partial class SegmentLog
{
    private const int CheckBytes = 1 << 20;

    /// <summary>A folder that has changed more recently may change again without getting another time.</summary>
    private static readonly TimeSpan TimeGranularity = TimeSpan.FromSeconds(2);

    private byte[] _checking = [];
    private volatile string? _loss;
    private DateTime? _namesCheckedAsOf;

    /// <summary>Why it takes no frames until it is opened again: files are gone. Null: none is known to be.</summary>
    public string? Loss => _loss;

    /// <summary>Takes no frames from now on, and tells the sink why.</summary>
    public void Lose(string why) => _sink.Failing(new IOException(_loss ??= why));

    /// <summary>Says which file has lost its name; null when none has. Only on a real disk, and one caller at a time.</summary>
    public string? FindLoss()
    {
        var changed = Directory.GetLastWriteTimeUtc(_folder);
        LogFile[] files;
        lock (_filesLock)
        {
            files = changed == _namesCheckedAsOf && _current is { } current ? [current] : [.. _files.Values];
        }

        foreach (var file in files.Where(static file => file.IsGone))
        {
            lock (_filesLock)
            {
                // Trimming may have removed or recycled it since the list was made.
                if (_files.ContainsValue(file) && file.IsGone)
                {
                    return Gone(file);
                }
            }
        }

        _namesCheckedAsOf = DateTime.UtcNow - changed > TimeGranularity ? changed : null;
        return null;
    }

    /// <summary>Reads everything that is durable in log files again, envelopes and what is between frames included. Headers and indexes that have rotted are
    /// mended here: what they say is known. One caller at a time.</summary>
    /// <param name="from">Where the last call stopped.</param>
    /// <param name="budget">About so many bytes.</param>
    public LogCheck Check(LogPlace from, long budget)
    {
        LogFile? file;
        lock (_filesLock)
        {
            file = _files.Values.FirstOrDefault(f => f.Sequence >= from.File);
        }

        if (file is null)
        {
            return new LogCheck(default, 0, [], null);
        }

        string? mended = null;
        int at = from.File == file.Sequence ? from.Offset : 0, end = file.SyncedTo;
        if (at == 0)
        {
            mended = MendAround(file);
            at = LogFile.HeaderLength;
        }

        int to = (int)Math.Min(end, at + Math.Clamp(budget, LogFrame.MaxLength + LogEnvelope.Length, CheckBytes));
        byte[] buffer = _checking;
        _checking = buffer = buffer.Length < to - at ? new byte[to - at] : buffer;
        var bytes = buffer.AsMemory(0, to - at);
        int read = 0;
        while (read < bytes.Length && file.Handle.Read(bytes.Span[read..], at + read) is > 0 and int n)
        {
            read += n;
        }

        bytes.Span[read..].Clear();
        var bad = new List<LogDamage>();
        int begin = at, reached = LogScanner.CheckRange(file, bytes, at, isEnd: to == end, bad);
        var next = reached < end ? new LogPlace(file.Sequence, reached) : new LogPlace(file.Sequence + 1, 0);
        return new LogCheck(next, reached - begin, bad, mended);
    }

    /// <summary>Does something while nothing is appended: every frame that is durable has been told to the sink.</summary>
    public void BetweenAppends(Action action)
    {
        lock (_appendLock)
        {
            action();
        }
    }

    /// <summary>Writes the envelope of a frame again. Called between appends.</summary>
    public void WriteEnvelope(LogAddress frame)
    {
        LogFile? file;
        lock (_filesLock)
        {
            _files.TryGetValue(frame.File, out file);
        }

        if (file is not null)
        {
            int offset = frame.Offset - LogEnvelope.Length;
            Overwrite(file, new LogEnvelope(frame.Length, file.Sequence, offset, offset));
        }
    }

    private static string Gone(LogFile file) => $"{file.Path} was deleted or replaced";

    private string? MendAround(LogFile file)
    {
        string? mended = file.MendHeader() ? null : $"{file.Path}, its header";
        if (!file.IsSuspect && file != _current && !LogIndex.IsGood(_disk, file))
        {
            // The next start reads the file instead.
            Distrust(file.Sequence);
            mended = (mended is null ? "" : mended + " and ") + LogIndex.PathOf(file.Path);
        }

        return mended;
    }
}

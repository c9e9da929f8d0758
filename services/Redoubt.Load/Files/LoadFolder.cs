using Redoubt.Control.Load;
using Redoubt.Load.Samples;
using Redoubt.Processes;

namespace Redoubt.Load.Files;

/// <summary>
/// One copy of one volume's load history: a file for each recent minute of each run, and one for each older hour. A file that fails its
/// checksum is deleted, so that it is fetched from another copy. Thread-safe; every method may throw what the disk throws.
/// </summary>
/// <param name="path">The folder. It exists only while it has files.</param>
public sealed class LoadFolder(string path, TimeProvider time)
{
    /// <summary>The limit for all files with seconds, counted in whole disk blocks. The hours of a week add 22 MiB at most.</summary>
    private const long MaxSecondsBytes = 24 << 20;

    private const int BlockBytes = 4096;

    /// <summary>How long a minute keeps its seconds: an hour, plus the time that a query about the last hour takes to arrive.</summary>
    private const int SecondsKeptMinutes = 62;

    /// <summary>All copies move the same minutes into their hours, so that they seldom differ.</summary>
    private const int BatchMinutes = 10;

    private const int AheadMinutes = 60;
    private readonly Lock _gate = new();
    private Dictionary<string, (LoadHeader Header, int Bytes)>? _index;

    private Dictionary<string, (LoadHeader Header, int Bytes)> Index => _index ??= Scan();

    private long Now => time.GetUtcNow().ToUnixTimeSeconds() / 60;

    public List<LoadHeader> List()
    {
        lock (_gate)
        {
            return [.. Index.Values.Select(file => file.Header)];
        }
    }

    /// <summary>A file's bytes; null when it is missing or corrupt.</summary>
    public byte[]? Read(string name)
    {
        lock (_gate)
        {
            byte[]? file = Index.ContainsKey(name) ? ReadSound(name) : null;
            if (file is null)
            {
                Index.Remove(name);
            }

            return file;
        }
    }

    /// <summary>Whether another copy's file may have samples that this copy lacks and would keep.</summary>
    public bool Wants(LoadHeader header)
    {
        lock (_gate)
        {
            if (header.Last < Oldest() || header.Last > Now + AheadMinutes)
            {
                return false;
            }

            return !Index.TryGetValue(header.Name, out var own)
                || (header.HasSeconds ? header.Progress > own.Header.Progress : header.Digest != own.Header.Digest);
        }
    }

    /// <summary>Stores the new samples from an agent's or another copy's file.</summary>
    /// <exception cref="InvalidDataException">It is malformed, or from the future.</exception>
    public void Put(ReadOnlySpan<byte> file)
    {
        var minutes = LoadFile.Read(file);
        var header = LoadHeader.Read(file);
        if (header.Last > Now + AheadMinutes)
        {
            throw new InvalidDataException("its samples are more than an hour ahead of this machine's clock");
        }

        lock (_gate)
        {
            // A minute that only says that sampling is off is not stored in an empty folder.
            if (!Wants(header) || (Index.Count == 0 && minutes is [{ HasSeconds: true, End: RunEnd.Off }]))
            {
                return;
            }

            bool isNew = !Index.ContainsKey(header.Name);
            if (header.HasSeconds || isNew)
            {
                Write(header, file);
            }
            else
            {
                AddToHour(header.Hour, minutes);
            }

            if (isNew && SecondsBytes() > MaxSecondsBytes)
            {
                Tidy();
            }
        }
    }

    /// <summary>Moves old minutes into their hours, and deletes what has expired.</summary>
    public void Tidy()
    {
        lock (_gate)
        {
            long oldest = Oldest(), before = (Now - SecondsKeptMinutes) / BatchMinutes * BatchMinutes;
            List().FindAll(h => h.Last < oldest).ForEach(Delete);
            long bytes = SecondsBytes(), excess = bytes > MaxSecondsBytes ? bytes - (MaxSecondsBytes * 7 / 8) : 0;
            List<LoadHeader> old = [];
            foreach (var file in Index.Values.Where(f => f.Header.HasSeconds).OrderBy(f => f.Header.First))
            {
                if (excess <= 0 && file.Header.First >= before)
                {
                    break;
                }

                excess -= file.Bytes;
                old.Add(file.Header);
            }

            foreach (var hour in old.GroupBy(h => h.Hour))
            {
                AddToHour(hour.Key, hour.SelectMany(h => MinutesOf(h.Name)));
                hour.ToList().ForEach(Delete);
            }

            if (Index.Count == 0 && Directory.Exists(path) && !Directory.EnumerateFileSystemEntries(path).Any())
            {
                Directory.Delete(path);
            }
        }
    }

    /// <summary>Verifies all files again.</summary>
    public void Scrub()
    {
        lock (_gate)
        {
            _index = Scan();
        }
    }

    public void Remove()
    {
        lock (_gate)
        {
            _index = null;
            if (Directory.Exists(path))
            {
                Directory.Delete(path, recursive: true);
            }
        }
    }

    private static int OnDisk(int bytes) => (bytes + BlockBytes - 1) / BlockBytes * BlockBytes;

    private long SecondsBytes() => Index.Values.Sum(file => file.Header.HasSeconds ? file.Bytes : 0L);

    /// <summary>The first minute that is kept. The retention is the newest primary's setting, but at most the default.</summary>
    private long Oldest()
    {
        LoadHeader? newest = null;
        long longest = (long)LoadRetention.Default.TotalMinutes;
        foreach (var (header, _) in Index.Values)
        {
            newest = header.HasPrimary && header.Last >= (newest?.Last ?? 0) ? header : newest;
        }

        return Now - (newest is { RetentionMinutes: > 0 } ? Math.Min(newest.RetentionMinutes, longest) : longest);
    }

    private IReadOnlyList<Minute> MinutesOf(string name)
    {
        try
        {
            return Read(name) is { } file ? LoadFile.Read(file) : [];
        }
        catch (InvalidDataException)
        {
            return [];
        }
    }

    private void AddToHour(long hour, IEnumerable<Minute> more)
    {
        var own = MinutesOf(LoadHeader.NameOfHour(hour));
        var merged = Minute.Merge(own.Concat(more));
        if (merged.Sum(m => m.Progress + 1) > own.Sum(m => m.Progress + 1))
        {
            byte[] file = LoadFile.OfHour(merged);
            Write(LoadHeader.Read(file), file);
        }
    }

    /// <summary>Replaces a file atomically. An hour's file is synced, because the files of its minutes are deleted next.</summary>
    private void Write(LoadHeader header, ReadOnlySpan<byte> file)
    {
        string temporary = Path.Combine(path, "next.tmp");
        if (Index.Count == 0 || !Directory.Exists(path))
        {
            Directory.CreateDirectory(path);
        }

        using (var handle = File.OpenHandle(temporary, FileMode.Create, FileAccess.Write))
        {
            RandomAccess.Write(handle, file, 0);
            if (!header.HasSeconds)
            {
                NativeIo.Sync(handle);
            }
        }

        File.Move(temporary, Path.Combine(path, header.Name), overwrite: true);
        Index[header.Name] = (header, OnDisk(file.Length));
    }

    private void Delete(LoadHeader header)
    {
        File.Delete(Path.Combine(path, header.Name));
        Index.Remove(header.Name);
    }

    private Dictionary<string, (LoadHeader Header, int Bytes)> Scan()
    {
        Dictionary<string, (LoadHeader Header, int Bytes)> index = [];
        if (Directory.Exists(path))
        {
            File.Delete(Path.Combine(path, "next.tmp"));
            foreach (string name in Directory.GetFiles(path, $"*.{LoadHeader.Format}").Select(file => Path.GetFileName(file)))
            {
                if (ReadSound(name) is { } file)
                {
                    index[name] = (LoadHeader.Read(file), OnDisk(file.Length));
                }
            }
        }

        return index;
    }

    private byte[]? ReadSound(string name)
    {
        var info = new FileInfo(Path.Combine(path, name));
        if (!info.Exists)
        {
            return null;
        }

        try
        {
            byte[] file = info.Length <= LoadFile.MaxHourBytes ? File.ReadAllBytes(info.FullName) : [];
            return LoadFile.Verify(file).Name == name ? file : throw new InvalidDataException("it has another file's contents");
        }
        catch (InvalidDataException)
        {
            info.Delete();
            return null;
        }
    }
}

using Redoubt.Storage.Disks;

namespace Redoubt.Simulation.Machine;

/// <summary>A disk as one life of a process sees it: fails when it is told to, and lets the process die in the middle of an operation.</summary>
internal sealed class SimulatedDisk(DiskImage image, Random random) : IDisk
{
    private int _retries;

    /// <summary>The process is dead.</summary>
    public bool IsDead { get; set; }

    /// <summary>Operations that change something until the process dies; negative: it does not.</summary>
    public int DiesAfter { get; set; } = -1;

    /// <summary>Nothing can be written.</summary>
    public bool IsFull { get; set; }

    public void CreateFolder(string path)
    {
        Live();
        image.Folders.Add(path);
    }

    public bool FolderExists(string path)
    {
        Live();
        return image.Folders.Contains(path) || image.Files.Keys.Any(f => f.StartsWith(path + "/", StringComparison.Ordinal));
    }

    public bool FileExists(string path)
    {
        Live();
        return image.Files.ContainsKey(path);
    }

    public IReadOnlyList<string> Files(string folder, string ending)
    {
        Live();
        return [.. image.Files.Keys.Where(f => Path.GetDirectoryName(f) == folder && f.EndsWith(ending, StringComparison.Ordinal))];
    }

    public IDiskFile Open(string path, bool create)
    {
        Live();
        if (create)
        {
            Change();
            var made = new FileImage();
            image.Change(Path.GetDirectoryName(path)!, files => files[path] = made);
        }

        return new SimulatedFile(this, Find(path), isDirect: false);
    }

    public IDiskFile? OpenDirect(string path)
    {
        Live();
        return new SimulatedFile(this, Find(path), isDirect: true);
    }

    public byte[] ReadAll(string path)
    {
        Live();
        return Find(path).Seen.ToArray();
    }

    /// <summary>What a file holds, also after the process has died; nothing when there is none.</summary>
    public byte[] Peek(string path) => image.Files.TryGetValue(path, out var file) ? file.Seen.ToArray() : [];

    public void WriteAll(string path, byte[] bytes)
    {
        using var file = Open(path, create: true);
        file.Write(bytes, 0);
    }

    public void Move(string from, string to)
    {
        Change();
        if (image.Files.ContainsKey(from))
        {
            image.Change(Path.GetDirectoryName(to)!, files =>
            {
                if (files.Remove(from, out var file))
                {
                    files[to] = file;
                }
            });
            return;
        }

        string[] within = [.. image.Files.Keys.Where(f => f.StartsWith(from + "/", StringComparison.Ordinal))];
        image.Change(Path.GetDirectoryName(to)!, files =>
        {
            foreach (string path in within)
            {
                if (files.Remove(path, out var file))
                {
                    files[to + path[from.Length..]] = file;
                }
            }
        });
    }

    public void Delete(string path)
    {
        Change();
        image.Change(Path.GetDirectoryName(path)!, files => files.Remove(path));
    }

    /// <summary>Removes a folder with all in it.</summary>
    public void RemoveFolder(string path)
    {
        Change();
        image.Remove(path);
    }

    /// <summary>The names of the folders in a folder.</summary>
    public List<string> FolderNames(string path) =>
        [.. image.Folders.Where(f => f.StartsWith(path + "/", StringComparison.Ordinal)).Select(f => f[(path.Length + 1)..].Split('/')[0]).Distinct()];

    public void SyncFolder(string path)
    {
        Change();
        image.SyncFolder(path);
    }

    public Task<T> Ahead<T>(Func<T> work)
    {
        try
        {
            return Task.FromResult(work());
        }
        catch (Exception e) when (e is not CrashException)
        {
            return Task.FromException<T>(e);
        }
    }

    public void AwaitRetry(ManualResetEventSlim stopping, TimeSpan atMost)
    {
        Live();

        // Nothing else of this process can be told to happen meanwhile: there is room again, or it dies waiting.
        if (++_retries % 3 == 0)
        {
            IsFull = false;
        }
        else if (random.Next(4) == 0)
        {
            Die("killed while its disk is full");
        }
    }

    /// <summary>Nobody who is dead does anything.</summary>
    public void Live()
    {
        if (IsDead)
        {
            throw new CrashException("dead");
        }
    }

    /// <summary>Before each change: the process may die.</summary>
    public void Change()
    {
        Live();
        if (DiesAfter >= 0 && DiesAfter-- == 0)
        {
            Die("killed in a disk operation");
        }
    }

    /// <summary>Before each write: <see cref="Change"/>, and of a direct write some sectors arrive.</summary>
    public void Write(FileImage file, ReadOnlySpan<byte> bytes, long at, bool isDirect)
    {
        Live();
        if (DiesAfter == 0 && isDirect)
        {
            file.TearDirect(bytes, at, random);
        }

        Change();
        if (IsFull)
        {
            if (isDirect)
            {
                file.TearDirect(bytes, at, random);
            }

            throw new IOException("No space left on device (simulated)");
        }
    }

    private FileImage Find(string path) => image.Files.TryGetValue(path, out var file) ? file : throw new FileNotFoundException(path);

    private void Die(string how)
    {
        IsDead = true;
        throw new CrashException(how);
    }
}

using System.Diagnostics;
using Redoubt.Local.Clusters;

namespace Redoubt.Cluster.Tests;

/// <summary>File systems in memory of a size of their own, one for each process that is named; made by root only.</summary>
internal sealed class SmallDisks(int mib, params IEnumerable<string> processes) : IDisposable
{
    private readonly List<string> _mounted = [];

    /// <summary>One for each storage process.</summary>
    public SmallDisks(int copies, int mib) : this(mib, Enumerable.Range(0, copies).Select(i => $"storage-{i}"))
    {
    }

    /// <summary>Skips the test, and says why, where no file system can be mounted.</summary>
    public static void RequireMounts()
    {
        string folder = Directory.CreateTempSubdirectory("redoubt-disk-").FullName;
        try
        {
            Run("mount", "-t", "tmpfs", "-o", "size=1m,huge=never", "redoubt-test", folder);
            Run("umount", folder);
        }
        catch (Exception e) when (e is InvalidOperationException or System.ComponentModel.Win32Exception)
        {
            Assert.Skip("no small file system can be mounted here: " + e.Message);
        }
        finally
        {
            Directory.Delete(folder);
        }
    }

    public void Mount(ClusterPaths paths)
    {
        foreach (string process in processes)
        {
            // Elsewhere, with a link to it: the cluster deletes its folder before the disks go.
            string folder = Directory.CreateTempSubdirectory("redoubt-disk-").FullName;
            Run("mount", "-t", "tmpfs", "-o", $"size={mib}m,huge=never", "redoubt-test", folder);
            _mounted.Add(folder);
            Directory.CreateSymbolicLink(paths.Process(process), folder);
        }
    }

    public void Resize(int newMib) => _mounted.ForEach(folder => Run("mount", "-o", $"remount,size={newMib}m", folder));

    /// <summary>Takes all the room there is, until the result is disposed.</summary>
    public IDisposable Fill()
    {
        var files = new List<FileStream>();
        foreach (string folder in _mounted)
        {
            var file = new FileStream(Path.Combine(folder, "other"), FileMode.Create, FileAccess.Write, FileShare.None, 1, FileOptions.DeleteOnClose);
            files.Add(file);
            Grow(file);
        }

        return new Files(files);
    }

    /// <summary>As <see cref="Fill"/>, and goes on taking whatever becomes free, the ballast too.</summary>
    public IAsyncDisposable KeepFull() => new GrowingFiles((Files)Fill());

    public void Dispose() => _mounted.ForEach(folder =>
    {
        Run("umount", "-l", folder);
        Directory.Delete(folder);
    });

    private static void Grow(FileStream file)
    {
        try
        {
            byte[] bytes = new byte[4096];
            while (true)
            {
                file.Write(bytes);
            }
        }
        catch (IOException)
        {
            // Full.
        }
    }

    private sealed class Files(List<FileStream> files) : IDisposable
    {
        public void GrowAll()
        {
            lock (files)
            {
                files.ForEach(Grow);
            }
        }

        public void Dispose() => files.ForEach(f => f.Dispose());
    }

    private sealed class GrowingFiles(Files files) : IAsyncDisposable
    {
        private readonly Timer _timer = new(_ => files.GrowAll(), null, 0, 20);

        public async ValueTask DisposeAsync()
        {
            await _timer.DisposeAsync();
            files.Dispose();
        }
    }

    public static void Run(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true })!;
        string error = process.StandardError.ReadToEnd();
        process.WaitForExit();
        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"{program} {string.Join(' ', arguments)}: {error}");
        }
    }
}

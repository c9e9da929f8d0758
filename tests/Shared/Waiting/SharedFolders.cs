using System.Collections.Concurrent;
using System.Diagnostics;

namespace Redoubt.Shared;

/// <summary>Folders that are filled once in a run, and of which each test takes a copy.</summary>
internal sealed class SharedFolders : IDisposable
{
    private static readonly ConcurrentQueue<string> Created = [];

    /// <summary>A temporary folder that every user can enter. It is deleted when the run ends.</summary>
    public static string Create()
    {
        string folder = Directory.CreateTempSubdirectory("redoubt-template-").FullName;
        File.SetUnixFileMode(folder, (UnixFileMode)0b111_101_101);
        DeleteAtEnd(folder);
        return folder;
    }

    /// <summary>Has a folder deleted before xUnit returns, which gives the process only ten seconds to exit.</summary>
    public static void DeleteAtEnd(string folder) => Created.Enqueue(folder);

    /// <summary>Copies a folder's contents with their owners, modes and times. The target may be missing, or a link to a folder.</summary>
    public static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        using var cp = Process.Start("cp", ["-a", $"{from}/.", $"{to}/"]);
        cp.WaitForExit();
        Assert.Equal(0, cp.ExitCode);
    }

    public void Dispose()
    {
        while (Created.TryDequeue(out string? folder))
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}

using Microsoft.Win32.SafeHandles;
using Redoubt.Processes;

namespace Redoubt.Compute.Postgres;

/// <summary>A folder that is gone, whose files take their room until this is disposed. A file system needs about a second to free a gigabyte, and does so when a file is
/// closed last: a start that waited for that would take time by the log that was written before it.</summary>
internal sealed class DeletedFolder : IDisposable
{
    /// <summary>Free bytes with which nobody misses that room for some seconds: four times a cache's largest reserve.</summary>
    private const long AmpleRoom = 4L << 30;
    private readonly List<SafeFileHandle> _files = [];

    /// <summary>Deletes it.</summary>
    /// <param name="path">The folder.</param>
    /// <param name="ampleRoom">With fewer bytes free on its disk, all is freed at once.</param>
    public DeletedFolder(string path, long ampleRoom = AmpleRoom)
    {
        try
        {
            int most = NativeFile.Room(path).Free < ampleRoom ? 0 : Descriptors.Limit / 4;

            // A pipe, whose opening would wait, has no length.
            foreach (var file in new DirectoryInfo(path).GetFiles().Where(f => f is { Length: > 0, LinkTarget: null }).Take(most))
            {
                _files.Add(File.OpenHandle(file.FullName));
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The others are freed at once.
        }

        Directory.Delete(path, recursive: true);
    }

    /// <summary>Frees it when a start is over, whose reads would wait for the disk meanwhile.</summary>
    public async Task DisposeLaterAsync()
    {
        await Task.Delay(TimeSpan.FromSeconds(2)).ConfigureAwait(false);
        Dispose();
    }

    public void Dispose()
    {
        _files.ForEach(f => f.Dispose());
        _files.Clear();
    }
}

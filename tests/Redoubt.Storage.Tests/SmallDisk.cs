using System.ComponentModel;
using System.Diagnostics;

namespace Redoubt.Storage.Tests;

/// <summary>A tmpfs of a given size. The test is skipped where none can be mounted.</summary>
internal sealed class SmallDisk : IDisposable
{
    public SmallDisk(int mib)
    {
        if (!Run("mount", "-t", "tmpfs", "-o", $"size={mib}m,huge=never", "redoubt-test", Folder))
        {
            Directory.Delete(Folder);
            Assert.Skip("mounting a small file system needs root");
        }
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("redoubt-disk-").FullName;

    private string ForeignFile => Path.Combine(Folder, "foreign");

    /// <summary>Appends to a foreign file until the file system has no byte left.</summary>
    public void Fill()
    {
        using var file = new FileStream(ForeignFile, FileMode.Append, FileAccess.Write, FileShare.None, bufferSize: 0);
        byte[] bytes = new byte[1 << 20];
        Assert.Throws<IOException>(void () =>
        {
            while (true)
            {
                file.Write(bytes);
            }
        });
    }

    public void RemoveForeignFile() => File.Delete(ForeignFile);

    /// <summary>Takes all free space in one step, so that none of what is freed meanwhile is taken too.</summary>
    public Task ShrinkToUsedAsync() => TestVolume.Until(
        () =>
        {
            var drive = new DriveInfo(Folder);
            return Task.FromResult(Run("mount", "-o", $"remount,size={drive.TotalSize - drive.AvailableFreeSpace}", Folder));
        },
        "the file system shrinks");

    public void Dispose()
    {
        Assert.True(Run("umount", "-l", Folder));
        Directory.Delete(Folder);
    }

    private static bool Run(string program, params string[] arguments)
    {
        try
        {
            using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true })!;
            process.WaitForExit();
            return process.ExitCode == 0;
        }
        catch (Win32Exception)
        {
            return false;
        }
    }
}

using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Redoubt.Cluster.Tests;

/// <summary>Makes the disks of a cluster's storage processes fail with an error of the operating system's, whatever part of the process writes.</summary>
internal sealed class DiskFaults : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-faults-").FullName;
    private readonly FileStream _number;

    private DiskFaults()
    {
        _number = new FileStream(Path.Combine(_folder, "number"), FileMode.Create, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
        Set(0);
    }

    /// <summary>Starts all storage processes of a cluster again, under the library that fails for them.</summary>
    public static async Task<DiskFaults> UnderAsync(TestCluster cluster)
    {
        var faults = new DiskFaults();
        string library = Path.Combine(faults._folder, "diskfault.so");
        using (var compiler = Process.Start("cc", ["-O1", "-shared", "-fPIC", "-o", library, Source(), "-ldl"]))
        {
            await compiler.WaitForExitAsync();
            Assert.Equal(0, compiler.ExitCode);
        }

        foreach (var storage in cluster.Supervisor.Definitions.Where(d => d.Role == "storage"))
        {
            var environment = (Dictionary<string, string>)storage.Environment;
            environment["LD_PRELOAD"] = library;
            environment["REDOUBT_FAULT_FILE"] = faults._number.Name;
            await cluster.DrillAsync("kill", storage.Name);
        }

        await cluster.WaitForAsync("all copies under the library", s => s.Phase == "Ready");

        return faults;
    }

    /// <summary>From now on what changes a file of storage fails so; 0: nothing does.</summary>
    public void Set(int error) => Write(error);

    /// <summary>From now on what changes a file of a page store fails so; the log can be written.</summary>
    public void SetPages(int error) => Write(-error);

    public void Dispose()
    {
        _number.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private void Write(int number)
    {
        _number.Position = 0;
        _number.Write(BitConverter.GetBytes(number));
    }

    private static string Source([CallerFilePath] string here = "") => Path.Combine(Path.GetDirectoryName(here)!, "Faults", "diskfault.c");
}

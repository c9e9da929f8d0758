using System.Runtime.InteropServices;

namespace Redoubt.Processes;

/// <summary>Replaces this process by another program with execv(3), which .NET lacks.</summary>
public static partial class ProcessImage
{
    /// <summary>Runs a program in place of this one, with the same process ID, environment and standard streams.</summary>
    /// <returns>Only if the program cannot be started: the reason.</returns>
    public static IOException Replace(string program, IEnumerable<string> arguments)
    {
        DeleteDiagnosticsSocket();
        _ = Execute(program, [program, .. arguments, null]);
        return new IOException($"{program} cannot be started: {Marshal.GetLastPInvokeErrorMessage()}.");
    }

    /// <summary>A .NET program would find this runtime's socket under the name of its own, go without one, and leave it behind.</summary>
    private static void DeleteDiagnosticsSocket()
    {
        // The name has the process's start time: field 22, which is the 20th after the command.
        string startTime = File.ReadAllText("/proc/self/stat").Split(") ")[^1].Split(' ')[19];
        string socket = Path.Combine(Path.GetTempPath(), $"dotnet-diagnostic-{Environment.ProcessId}-{startTime}-socket");
        if (File.Exists(socket))
        {
            File.Delete(socket);
        }
    }

    [LibraryImport("libc", EntryPoint = "execv", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string program, string?[] arguments);
}

using System.Runtime.InteropServices;

namespace Redoubt.Processes;

/// <summary>
/// Lets SIGTERM end a container's first process while it starts. The kernel drops a signal for which that process has no handler, and the
/// kubelet sends it only once. A pod that is deleted would therefore serve until its grace period is over.
/// </summary>
public static partial class EarlyTermination
{
    /// <summary>Call it first. SIGTERM then ends the process with status 15, until the program registers a handler of its own.</summary>
    public static void Install()
    {
        if (Environment.ProcessId == 1)
        {
            // A handler gets the signal's number, which _exit takes for the status.
            _ = SetHandler(ProcessTree.Terminate, NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), "_exit"));
        }
    }

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint SetHandler(int signal, nint handler);
}

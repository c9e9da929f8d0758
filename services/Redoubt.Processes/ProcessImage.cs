using System.Runtime.InteropServices;

namespace Redoubt.Processes;

/// <summary>execv(3), which .NET lacks.</summary>
public static partial class ProcessImage
{
    /// <summary>Runs a program in place of this one, with the same process ID, environment and standard streams.</summary>
    /// <returns>Only if the program cannot be started: the reason.</returns>
    public static IOException Replace(string program, IEnumerable<string> arguments)
    {
        _ = Execute(program, [program, .. arguments, null]);
        return new IOException($"{program} cannot be started: {Marshal.GetLastPInvokeErrorMessage()}.");
    }

    [LibraryImport("libc", EntryPoint = "execv", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string program, string?[] arguments);
}

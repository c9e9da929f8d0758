using System.Globalization;
using Redoubt.Processes;

namespace Redoubt.Compute.Health;

/// <summary>The kernel's state of a single-threaded process (proc_pid_status(5)).</summary>
/// <param name="State">The letter of its state.</param>
/// <param name="Switches">Its count of context switches, which stays the same only while it does not run or never leaves the CPU.</param>
/// <param name="PendingSignals">Bit n − 1 is set while it has not taken signal n.</param>
internal readonly record struct ProcessSample(char State, ulong Switches, ulong PendingSignals)
{
    /// <summary>Whether a signal or a debugger has stopped it.</summary>
    public bool IsStopped => State is 'T' or 't';

    /// <summary>Whether the process is running, or waiting for a CPU.</summary>
    public bool IsRunnable => State == 'R';

    /// <summary>Samples a process. Returns null if it is gone. A field that the kernel does not report is 0.</summary>
    public static ProcessSample? Of(int pid)
    {
        if (Read(pid, "status") is not { } text || Field(text, "\nState:\t") is not [var state, ..])
        {
            return null;
        }

        ulong switches = Number(text, "\nvoluntary_ctxt_switches:\t", NumberStyles.None)
            + Number(text, "\nnonvoluntary_ctxt_switches:\t", NumberStyles.None);
        return new ProcessSample(state, switches, Number(text, "\nShdPnd:\t", NumberStyles.HexNumber));
    }

    public static int[] ChildrenOf(int pid) => Array.ConvertAll(
        Read(pid, $"task/{pid}/children")?.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries) ?? [],
        child => int.Parse(child, CultureInfo.InvariantCulture));

    /// <summary>What <c>ps</c> shows; null when the process is gone.</summary>
    public static string? TitleOf(int pid) => Read(pid, "cmdline");

    public bool IsPending(int signal) => (PendingSignals & (1UL << (signal - 1))) != 0;

    private static ulong Number(string text, string name, NumberStyles style) =>
        ulong.TryParse(Field(text, name), style, CultureInfo.InvariantCulture, out ulong number) ? number : 0;

    private static ReadOnlySpan<char> Field(string text, string name)
    {
        int at = text.IndexOf(name, StringComparison.Ordinal);
        var rest = at < 0 ? [] : text.AsSpan(at + name.Length);
        return rest[..Math.Max(0, rest.IndexOf('\n'))];
    }

    private static string? Read(int pid, string file) => TextFile.TryRead($"/proc/{pid}/{file}");
}

using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Redoubt.Processes;

/// <summary>Signals to whole trees of processes, read from /proc.</summary>
public static partial class ProcessTree
{
    /// <summary>SIGHUP.</summary>
    public const int Hangup = 1;

    /// <summary>SIGINT.</summary>
    public const int Interrupt = 2;

    /// <summary>SIGQUIT.</summary>
    public const int Quit = 3;

    /// <summary>SIGKILL.</summary>
    public const int SigKill = 9;

    /// <summary>SIGTERM.</summary>
    public const int Terminate = 15;

    /// <summary>Environment variable: 1 when the program's first act shall be <see cref="LeadGroupIfAsked"/>.</summary>
    public const string OwnGroup = "REDOUBT_OWN_GROUP";

    private const int Continue = 18;
    private const int Stop = 19;

    /// <summary>Makes this process the first of a group of its own when the one that started it wants so: signals to that one's group, such as a terminal's
    /// Ctrl-C, do not reach it then.</summary>
    public static void LeadGroupIfAsked()
    {
        if (Environment.GetEnvironmentVariable(OwnGroup) == "1")
        {
            _ = SetGroup(0, 0);
        }
    }

    /// <summary>Sends a signal; false when the process is gone.</summary>
    public static bool Signal(int pid, int signal) => pid > 1 && Send(pid, signal) == 0;

    /// <summary>True while the process exists and is no zombie.</summary>
    public static bool IsAlive(int pid) => Stat(pid) is { State: not 'Z' };

    /// <summary>Whether a signal has stopped it.</summary>
    public static bool IsStopped(int pid) => Stat(pid) is { State: 'T' };

    /// <summary>SIGKILL for a process and all below it. Returns when all are gone.</summary>
    /// <exception cref="IOException">One of them hangs in the kernel.</exception>
    public static void Kill(int root) => WaitUntilGone(BeginKill(root));

    /// <summary>SIGKILL for a process and all below it, without waiting for their end. Every process is stopped before its children are listed, so that none
    /// is forked unseen.</summary>
    /// <returns>Their ids.</returns>
    public static IReadOnlyList<int> BeginKill(int root)
    {
        var all = Pause(root);
        foreach (int pid in all)
        {
            _ = Signal(pid, SigKill);
        }

        return all;
    }

    /// <summary>SIGKILL for every process that works in a folder or below it, or did before the folder was deleted: what a dead parent left behind. Does not
    /// wait for their end.</summary>
    /// <param name="folder">Its full path.</param>
    /// <param name="program">Only processes of this name; null: all.</param>
    /// <returns>Their ids.</returns>
    public static IReadOnlyList<int> BeginKillIn(string folder, string? program = null)
    {
        var found = All().Where(pid => WorksIn(pid, folder, program)).ToList();
        found.ForEach(pid => _ = Signal(pid, Stop));
        found.ForEach(pid => _ = Signal(pid, SigKill));
        return found;
    }

    /// <summary>Waits until processes that were killed are gone.</summary>
    /// <exception cref="IOException">One of them hangs in the kernel.</exception>
    public static void WaitUntilGone(IReadOnlyList<int> pids)
    {
        var clock = Stopwatch.StartNew();
        foreach (int pid in pids)
        {
            while (IsAlive(pid))
            {
                if (clock.Elapsed > TimeSpan.FromSeconds(10))
                {
                    throw new IOException($"Process {pid} does not end after SIGKILL; it hangs in the kernel.");
                }

                Thread.Sleep(2);
            }
        }
    }

    /// <summary>SIGSTOP for a process and all below it; returns which they are.</summary>
    public static IReadOnlyList<int> Pause(int root)
    {
        var all = new List<int>();
        Freeze(root, all);
        return all;
    }

    /// <summary>SIGCONT.</summary>
    public static void Resume(int pid) => _ = Signal(pid, Continue);

    /// <summary>Stops a process and all below it, a look at all processes a round, until a round finds nobody new: a stopped process forks no more.</summary>
    private static void Freeze(int root, List<int> all)
    {
        var tree = new HashSet<int> { root };
        all.Add(root);
        _ = Signal(root, Stop);
        for (bool found = true; found;)
        {
            var parents = All().Select(pid => (Pid: pid, Stat(pid)?.Parent)).ToList();
            found = false;
            for (bool deeper = true; deeper; found |= deeper)
            {
                var children = parents.Where(p => p.Parent is { } parent && tree.Contains(parent) && !tree.Contains(p.Pid)).Select(p => p.Pid).ToList();
                children.ForEach(pid => _ = Signal(pid, Stop));
                tree.UnionWith(children);
                all.AddRange(children);
                deeper = children.Count > 0;
            }
        }
    }

    private static bool WorksIn(int pid, string folder, string? program)
    {
        try
        {
            return (program is null || File.ReadAllText($"/proc/{pid}/comm").TrimEnd() == program)
                && new FileInfo($"/proc/{pid}/cwd").LinkTarget is { } at
                && (at == folder || at == folder + " (deleted)" || at.StartsWith(folder + "/", StringComparison.Ordinal));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false; // gone meanwhile, or another user's: not ours
        }
    }

    private static IEnumerable<int> All() =>
        Directory.EnumerateDirectories("/proc").Select(Path.GetFileName).Where(name => char.IsAsciiDigit(name![0])).Select(name => int.Parse(name!, CultureInfo.InvariantCulture));

    private static (char State, int Parent)? Stat(int pid)
    {
        // "pid (name) state ppid ..."; the name may hold anything, the last ')' ends it.
        string? text = TextFile.TryRead($"/proc/{pid}/stat");
        string[]? fields = text?[(text.LastIndexOf(')') + 2)..].Split(' ', 3);
        return fields is null ? null : (fields[0][0], int.Parse(fields[1], CultureInfo.InvariantCulture));
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Send(int pid, int signal);

    [LibraryImport("libc", EntryPoint = "setpgid")]
    private static partial int SetGroup(int pid, int group);
}

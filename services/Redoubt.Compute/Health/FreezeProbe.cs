using System.Text.RegularExpressions;
using Redoubt.Processes;

namespace Redoubt.Compute.Health;

/// <summary>
/// Finds a PostgreSQL process that is needed to serve clients but does not run. It opens no connection, because that can also fail from
/// load, a lack of free slots or storage, and a restart helps with none of those.
/// </summary>
internal sealed partial class FreezeProbe(int postmaster)
{
    /// <summary>SIGURG. The loop that accepts connections reads it from a signalfd, and ignores it without a latch (latch.c).</summary>
    private const int WakeUp = 23;

    /// <summary>The postmaster's children by process ID. The value is a needed process's name, and null for any other.</summary>
    private Dictionary<int, string?> _children = [];
    private Dictionary<int, ulong> _switches = [];

    /// <summary>Describes a process that has not run since the last call; null if there is none.</summary>
    /// <param name="isServing">Whether the postmaster has reached its accept loop.</param>
    public string? Look(bool isServing)
    {
        var before = _switches;
        _switches = [];
        string? problem = LookAtPostmaster(before, isServing);
        ListChildren();
        foreach (var (pid, name) in _children)
        {
            // Only a stop counts for these: they wait for pages as long as storage takes.
            if (name is not null && ProcessSample.Of(pid) is { } child && StandsStill(pid, child, before) && child.IsStopped)
            {
                problem ??= $"PostgreSQL's {name} process is stopped";
            }
        }

        return problem;
    }

    /// <summary>Sends SIGCONT to all processes of the server.</summary>
    public void Continue()
    {
        ProcessTree.Resume(postmaster);
        Array.ForEach(ProcessSample.ChildrenOf(postmaster), ProcessTree.Resume);
    }

    private string? LookAtPostmaster(Dictionary<int, ulong> before, bool isServing)
    {
        if (ProcessSample.Of(postmaster) is not { } now)
        {
            return null;
        }

        // The next call sees whether it has taken the signal. Before its loop it would leave the signal pending.
        if (isServing)
        {
            ProcessTree.Signal(postmaster, WakeUp);
        }

        if (!StandsStill(postmaster, now, before))
        {
            return null;
        }

        if (now.IsStopped)
        {
            return "PostgreSQL's postmaster is stopped";
        }

        return isServing && now.IsPending(WakeUp) && !now.IsRunnable ? "PostgreSQL's postmaster hangs" : null;
    }

    private bool StandsStill(int pid, ProcessSample now, Dictionary<int, ulong> before)
    {
        _switches[pid] = now.Switches;
        return before.TryGetValue(pid, out ulong switches) && switches == now.Switches;
    }

    private void ListChildren()
    {
        var known = _children;
        _children = [];
        foreach (int pid in ProcessSample.ChildrenOf(postmaster))
        {
            if (known.TryGetValue(pid, out string? name))
            {
                _children[pid] = name;
            }
            else if (ProcessSample.TitleOf(pid) is { } title && title.StartsWith("postgres: ", StringComparison.Ordinal))
            {
                // The title is read only once for each child.
                _children[pid] = NeededTitle().Match(title) is { Success: true } match ? match.Groups[1].Value : null;
            }
        }
    }

    /// <summary>The title may begin with <c>cluster_name</c>. That of a session has its client's address, whatever its user.</summary>
    [GeneratedRegex(@"^postgres: (?!.*(?:\[local\]|\(\d+\)))(?:.*: )?(startup|walreceiver|logger|io worker)\b")]
    private static partial Regex NeededTitle();
}

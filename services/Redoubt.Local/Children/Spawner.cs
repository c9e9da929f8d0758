using System.Collections.Concurrent;
using System.Diagnostics;
using Redoubt.Processes;

namespace Redoubt.Local.Children;

/// <summary>
/// Starts children that die with us. The kernel sends PR_SET_PDEATHSIG when the *thread* that started the child ends, so one thread
/// starts them all and lives as long as the program.
/// </summary>
internal sealed class Spawner
{
    private readonly BlockingCollection<(ProcessStartInfo Start, TaskCompletionSource<Process> Started)> _requests = [];

    public Spawner() => new Thread(Run) { IsBackground = true, Name = "spawner" }.Start();

    /// <summary>A child has been started.</summary>
    public event Action? Started;

    /// <summary>Raises <see cref="Started"/> for a tenant that has come or gone.</summary>
    public void Announce() => Started?.Invoke();

    /// <summary>Starts a program that no signal of our terminal reaches, killed when this program ends in whatever way.</summary>
    /// <param name="ownSession">True: in a session of its own. Linux shares the processor out among sessions first and looks at nice values only inside each
    /// (autogroup, sched(7)): background work gives way to other programs only when it is in one session with them. False: a process group of its own in our
    /// session, which is the program's to make (<see cref="ProcessTree.OwnGroup"/>).</param>
    public Task<Process> StartAsync(string program, IEnumerable<string> arguments, string folder, IReadOnlyDictionary<string, string> environment, bool ownSession)
    {
        // setsid comes first: it forks when its caller leads a group, which a fresh child never does, so the pid stays the child's.
        string[] command = [.. ownSession ? ["setsid"] : Array.Empty<string>(), "setpriv", "--pdeathsig", "KILL", "--", program, .. arguments];
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
            WorkingDirectory = folder,
        };
        foreach (var (name, value) in environment)
        {
            start.Environment[name] = value;
        }

        start.Environment[ProcessTree.OwnGroup] = ownSession ? "0" : "1";

        var started = new TaskCompletionSource<Process>(TaskCreationOptions.RunContinuationsAsynchronously);
        _requests.Add((start, started));
        return started.Task;
    }

    private void Run()
    {
        foreach (var (start, started) in _requests.GetConsumingEnumerable())
        {
            try
            {
                started.SetResult(Process.Start(start)!);
                Started?.Invoke();
            }
            catch (Exception e)
            {
                started.SetException(e);
            }
        }
    }
}

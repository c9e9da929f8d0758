using Redoubt.Protocol.Sockets;

namespace Redoubt.Compute.Pages.Serving;

/// <summary>
/// Runs each job at once, on an idle thread or a new one. .NET's thread pool does not suit: these jobs block while storage is unreachable,
/// and that pool's idle threads spin.
/// </summary>
internal sealed class WorkerPool(string name)
{
    private const int IdleMs = 10_000;
    private readonly Lock _gate = new();
    private readonly List<Worker> _idle = [];

    /// <summary>Replaces the start of a thread, so that tests can make it fail.</summary>
    public Action<Thread>? StartThread { get; set; }

    /// <summary>Returns false if no thread can be started. The job must handle its own exceptions.</summary>
    public bool TryRun(Action job)
    {
        Worker? idle = null;
        lock (_gate)
        {
            if (_idle.Count > 0)
            {
                // The thread that ran last has the warmest CPU caches.
                idle = _idle[^1];
                _idle.RemoveAt(_idle.Count - 1);
                idle.Job = job;
            }
        }

        return idle?.Wake.Set() ?? ConnectionThread.TryStart(name, () => Work(job), StartThread);
    }

    private void Work(Action first)
    {
        using var wake = new AutoResetEvent(initialState: false);
        var worker = new Worker(wake) { Job = first };
        do
        {
            worker.Job();
        }
        while (WaitForJob(worker));
    }

    private bool WaitForJob(Worker worker)
    {
        lock (_gate)
        {
            _idle.Add(worker);
        }

        if (worker.Wake.WaitOne(IdleMs))
        {
            return true;
        }

        lock (_gate)
        {
            if (_idle.Remove(worker))
            {
                return false;
            }
        }

        return worker.Wake.WaitOne();
    }

    private sealed class Worker(AutoResetEvent wake)
    {
        public AutoResetEvent Wake => wake;

        public required Action Job { get; set; }
    }
}

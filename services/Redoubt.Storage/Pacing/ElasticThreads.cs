using Redoubt.Processes;

namespace Redoubt.Storage.Pacing;

/// <summary>
/// A thread pool for blocking jobs that starts a new thread whenever none is free. A job never waits for another, so one tenant's
/// unreachable object store delays no other tenant. A thread that gets no job for a few seconds ends. Thread-safe.
/// </summary>
internal sealed class ElasticThreads(string name, int nice)
{
    /// <summary>Longer than the pause of a busy volume's periodic jobs, and shorter than that of an idle one's.</summary>
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();

    /// <summary>The mailboxes of waiting threads. The newest gets the next job, so that those of a burst end.</summary>
    private readonly List<TaskCompletionSource<Job>> _waiting = [];

    public Task RunAsync(Action work)
    {
        var job = new Job(work, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_gate)
        {
            if (_waiting is [.., var mailbox])
            {
                _waiting.RemoveAt(_waiting.Count - 1);
                mailbox.SetResult(job);
                return job.Done.Task;
            }
        }

        new Thread(() => Serve(job)) { Name = name, IsBackground = true }.Start();
        return job.Done.Task;
    }

    private void Serve(Job first)
    {
        if (nice != 0)
        {
            NativeIo.SetThreadNice(nice);
        }

        for (var job = first; job is not null; job = AwaitNext())
        {
            job.Run();
        }
    }

    private Job? AwaitNext()
    {
        var mailbox = new TaskCompletionSource<Job>();
        lock (_gate)
        {
            _waiting.Add(mailbox);
        }

        mailbox.Task.Wait(Linger);
        lock (_gate)
        {
            return _waiting.Remove(mailbox) ? null : mailbox.Task.Result;
        }
    }

    private sealed class Job(Action work, TaskCompletionSource done)
    {
        private Action? _work = work;

        public TaskCompletionSource Done => done;

        /// <remarks>It forgets the work, or a thread's first job would keep a closed volume in memory.</remarks>
        public void Run()
        {
            try
            {
                Interlocked.Exchange(ref _work, null)!();
                done.SetResult();
            }
            catch (Exception e)
            {
                done.SetException(e);
            }
        }
    }
}

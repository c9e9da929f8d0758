using System.Diagnostics;
using System.Numerics;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Pages.Shim;
using Redoubt.Protocol;
using Redoubt.Protocol.Sockets;
using Redoubt.Wal;

namespace Redoubt.Compute.Pages.Prefetching;

/// <summary>
/// Puts pages into their files on a few threads of its own, in units of 64 consecutive pages. A read of a page that is on its way waits for
/// it instead of fetching it again. What does not fit the queue is not prefetched. Thread-safe.
/// </summary>
/// <param name="newFiller">Creates the filler of one thread.</param>
/// <param name="units">Whole units that may be under way at once.</param>
internal sealed class PrefetchQueue(Func<HoleFiller> newFiller, int units, PageMetrics metrics, ILogger logger) : IDisposable
{
    private const int MostJobs = 512;
    private const int MostGuesses = 64;
    private const int MostThreads = 8;
    private const int IdleMs = 1_000;

    /// <summary>No further job begins while this many pages are being fetched.</summary>
    private readonly int _mostRunning = (units * PageStream.MaxPages) - (PageStream.MaxPages / 4);

    private readonly object _gate = new();
    private readonly Dictionary<PageKey, Job> _jobs = [];
    private readonly LinkedList<Job> _queued = [];
    private readonly LinkedList<(PageKey Unit, ulong Pages)> _guesses = [];
    private int _running;
    private int _threads;
    private int _idle;
    private bool _isGuessing;
    private bool _isClosed;
    private bool _hasFailed;

    /// <summary>
    /// The number of units to fetch at once. If storage runs on this machine, one unit keeps a core busy, and more would only compete with
    /// the query that reads them. A unit from another machine spends most of its time waiting.
    /// </summary>
    public static int UnitsFor(bool isStorageRemote) => Math.Max(2, Environment.ProcessorCount) * (isStorageRemote ? 2 : 1);

    /// <summary>Asks for pages that will probably be read soon.</summary>
    /// <param name="unit">A page whose block is a multiple of 64.</param>
    /// <param name="pages">A bit for each wanted page of the unit. Bit 0 is its first page.</param>
    public void Add(in PageKey unit, ulong pages)
    {
        lock (_gate)
        {
            if (_isClosed || pages == 0)
            {
                return;
            }

            if (_jobs.TryGetValue(unit, out var known))
            {
                known.Wanted |= pages & ~known.Running;
            }
            else if (_jobs.Count < MostJobs && (_running >= _mostRunning || TryWakeThread()))
            {
                var job = _jobs[unit] = new Job(unit) { Wanted = pages };
                _queued.AddLast(job.Node);
            }
        }
    }

    /// <summary>Asks for pages that may never be read. One thread fetches them, the newest first, when nothing else is queued.</summary>
    public void AddGuess(in PageKey unit, ulong pages)
    {
        lock (_gate)
        {
            if (!_isClosed && pages != 0 && (_isGuessing || _running >= _mostRunning || TryWakeThread()))
            {
                _guesses.AddFirst((unit, pages));
                if (_guesses.Count > MostGuesses)
                {
                    _guesses.RemoveLast();
                }
            }
        }
    }

    /// <summary>True if the first page of a read is on its way. Its process is told when to read the file again.</summary>
    public bool TryAwait(in ShimRequest read)
    {
        lock (_gate)
        {
            var unit = read.First with { Block = read.First.Block / PageStream.MaxPages * PageStream.MaxPages };
            if (_isClosed || !_jobs.TryGetValue(unit, out var job))
            {
                return false;
            }

            if ((job.Running & BitOf(read)) == 0)
            {
                if ((job.Wanted & BitOf(read)) == 0)
                {
                    return false;
                }

                if (job.Running != 0 || _running >= _mostRunning || _queued.First != job.Node || _jobs.Count - _queued.Count >= _threads)
                {
                    // It would have to wait for other pages, which may be slow to come.
                    job.Wanted &= ~((ulong.MaxValue >> (64 - read.Count)) << (int)(read.First.Block % PageStream.MaxPages));
                    return false;
                }
            }

            job.Readers.Add(read);
            return true;
        }
    }

    /// <summary>Lets the threads end. Jobs that have not begun never will, and the reads that wait for them are told so.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isClosed = true;
            while (TakeQueued() is { } job)
            {
                _jobs.Remove(job.Unit);
                job.Readers.ForEach(read => read.Connection.SendStatus(ShimConnection.Unavailable));
            }

            Monitor.PulseAll(_gate);
        }
    }

    private static ulong BitOf(in ShimRequest read) => 1UL << (int)(read.First.Block % PageStream.MaxPages);

    /// <summary>Wakes an idle thread, or starts one if none is idle. Returns false if there is no thread at all.</summary>
    private bool TryWakeThread()
    {
        Monitor.Pulse(_gate);
        if (_idle == 0 && _threads < MostThreads && ConnectionThread.TryStart("prefetch", Work))
        {
            _threads++;
        }

        return _threads > 0;
    }

    private void Work()
    {
        using var filler = newFiller();
        while (Take() is { } job)
        {
            uint status = Fill(filler, job) ? ShimConnection.ReadAgain : ShimConnection.Unavailable;
            foreach (var read in Finish(job))
            {
                read.Connection.SendStatus(status);
                metrics.CacheHits.Inc(status == ShimConnection.ReadAgain ? read.Count : 0);
                metrics.Seconds.Observe(Stopwatch.GetElapsedTime(read.ReceivedAt).TotalSeconds);
            }
        }
    }

    /// <summary>Waits for a job. Null ends the thread, which closes its files.</summary>
    private Job? Take()
    {
        lock (_gate)
        {
            for (bool isWanted = true; !_isClosed;)
            {
                if (_running < _mostRunning && (TakeQueued() ?? TakeGuess()) is { } job)
                {
                    job.Running = job.Wanted;
                    job.Wanted = 0;
                    _running += BitOperations.PopCount(job.Running);
                    if (_running < _mostRunning && _queued.Count > 0)
                    {
                        TryWakeThread();
                    }

                    return job;
                }

                if (!isWanted)
                {
                    break;
                }

                _idle++;
                isWanted = Monitor.Wait(_gate, IdleMs);
                _idle--;
            }

            _threads--;
            return null;
        }
    }

    private Job? TakeQueued()
    {
        var job = _queued.First?.Value;
        if (job is not null)
        {
            _queued.RemoveFirst();
        }

        return job;
    }

    private Job? TakeGuess()
    {
        while (!_isGuessing && _guesses.First?.Value is var (unit, pages))
        {
            _guesses.RemoveFirst();
            if (!_jobs.ContainsKey(unit))
            {
                _isGuessing = true;
                return _jobs[unit] = new Job(unit) { Wanted = pages, IsGuess = true };
            }
        }

        return null;
    }

    private bool Fill(HoleFiller filler, Job job)
    {
        Span<PageKey> keys = stackalloc PageKey[BitOperations.PopCount(job.Running)];
        int count = 0;
        for (ulong rest = job.Running; rest != 0; rest &= rest - 1)
        {
            keys[count++] = job.Unit with { Block = job.Unit.Block + (uint)BitOperations.TrailingZeroCount(rest) };
        }

        try
        {
            filler.Fill(keys);
            return true;
        }
        catch (Exception e)
        {
            // Losing a prefetch costs time, never data.
            if (e is not (PageUnavailableException or ObjectDisposedException) && !_hasFailed)
            {
                _hasFailed = true;
                logger.PageServerFailed(e);
            }

            return false;
        }
    }

    private ShimRequest[] Finish(Job job)
    {
        lock (_gate)
        {
            ShimRequest[] readers = [.. job.Readers];
            job.Readers.Clear();
            _isGuessing &= !job.IsGuess;
            _running -= BitOperations.PopCount(job.Running);
            job.Running = 0;
            job.IsGuess = false;
            if (job.Wanted == 0)
            {
                _jobs.Remove(job.Unit);
            }
            else
            {
                _queued.AddFirst(job.Node);
            }

            return readers;
        }
    }

    private sealed class Job
    {
        public Job(PageKey unit) => (Unit, Node) = (unit, new LinkedListNode<Job>(this));

        public PageKey Unit { get; }

        public LinkedListNode<Job> Node { get; }

        /// <summary>Pages that no thread has begun to fetch.</summary>
        public ulong Wanted { get; set; }

        /// <summary>Pages that a thread is fetching.</summary>
        public ulong Running { get; set; }

        public bool IsGuess { get; set; }

        public List<ShimRequest> Readers { get; } = [];
    }
}

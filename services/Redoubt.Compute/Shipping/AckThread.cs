using Redoubt.Processes;

namespace Redoubt.Compute.Shipping;

/// <summary>One thread that waits for all segments' acknowledgements at once (poll(2)), and for room in sockets that were full, and sends heartbeats.</summary>
/// <remarks>A shipment goes to just a write quorum at first, so that nothing is won before the last of them has answered: while log flows this thread sleeps until that one
/// does, and then reads what all have said. Every <see cref="SeeAllMs"/>, and when that copy is silent, it listens to all.</remarks>
internal sealed class AckThread : IDisposable
{
    private const int SilenceMs = 6_000;
    private const int SeeAllMs = 20;
    private const int StallMs = 5_000;

    private readonly SegmentStream[] _streams;
    private readonly Func<int> _beat;
    private readonly Func<int, SegmentStream?> _decider;
    private readonly Action<Exception> _failed;
    private readonly ILogger _logger;
    private readonly Thread _thread;
    private readonly PollSignal _signal = new();
    private volatile bool _stopping;

    /// <param name="streams">All streams of a writer, group by group.</param>
    /// <param name="beat">Sends heartbeats that are due; returns in how many milliseconds the next may be.</param>
    /// <param name="decider">The copy whose acknowledgement a group waits for; null: any.</param>
    /// <param name="failed">Told when this ends by an error: nothing is acknowledged any more.</param>
    /// <param name="logger">Told when a turn takes so long that the lease is in danger.</param>
    public AckThread(SegmentStream[] streams, Func<int> beat, Func<int, SegmentStream?> decider, Action<Exception> failed, ILogger logger)
    {
        _streams = streams;
        _beat = beat;
        _decider = decider;
        _failed = failed;
        _logger = logger;
        _thread = new Thread(Run) { Name = "acks", IsBackground = true };
        _thread.Start();
    }

    /// <summary>Ends its wait: a stream has come, gone or filled up, or a heartbeat is due early.</summary>
    public void Wake() => _signal.Set();

    public void Dispose()
    {
        _stopping = true;
        Wake();
        if (Thread.CurrentThread != _thread)
        {
            _thread.Join();
        }
    }

    private void Run()
    {
        try
        {
            Listen();
        }
        catch (Exception e)
        {
            _failed(e);
        }
        finally
        {
            _signal.Dispose();
        }
    }

    private void Listen()
    {
        var polled = new PollFd[_streams.Length + 1];
        var which = new SegmentStream[_streams.Length];
        int patience = 0;
        long allSeenAt = 0, turnBegan = Environment.TickCount64;
        bool heard = true;
        while (!_stopping)
        {
            int count = 0;
            bool some = heard && Environment.TickCount64 - allSeenAt < SeeAllMs;
            foreach (var stream in _streams)
            {
                if (stream.TryGetPoll(out int fd, out bool wantsRoom))
                {
                    polled[count] = new PollFd { Fd = fd, Events = (short)(NativePoll.Readable | (wantsRoom ? NativePoll.Writable : 0)) };
                    which[count++] = stream;
                    some &= !wantsRoom;
                }
            }

            SegmentStream? decider = null;
            for (int i = 0; i < count && some; i++)
            {
                // Once for each group: a shipment changes the answer at any time, and two answers could leave every copy out.
                int group = which[i].Segment.Group;
                decider = i == 0 || group != which[i - 1].Segment.Group ? _decider(group) : decider;
                polled[i].Fd = decider is null || decider == which[i] ? polled[i].Fd : -1; // poll(2) leaves it out
            }

            polled[count] = _signal.Polled;
            int ready = NativePoll.Wait(polled.AsSpan(0, count + 1), patience);
            if (ready > 0 && polled[count].Returned != 0)
            {
                _signal.Reset();
            }

            long polledAt = Environment.TickCount64;
            for (int i = 0; i < count && ready > 0; i++)
            {
                if ((polled[i].Returned & ~NativePoll.Writable) != 0 || (some && which[i].OwesAcknowledgement))
                {
                    which[i].ReadAcks();
                }

                if ((polled[i].Returned & NativePoll.Writable) != 0)
                {
                    which[i].HasRoom();
                }
            }

            heard = ready > 0 || !some;
            long readAt = Environment.TickCount64;
            allSeenAt = some ? allSeenAt : readAt;
            patience = _beat();
            long now = Environment.TickCount64;
            if (now - turnBegan > StallMs)
            {
                _logger.RenewalStalled(polledAt - turnBegan, readAt - polledAt, now - readAt, (long)GC.GetTotalPauseDuration().TotalMilliseconds);
            }

            turnBegan = now;
            foreach (var stream in _streams)
            {
                stream.BreakIfSilentSince(now - SilenceMs);
            }
        }
    }
}

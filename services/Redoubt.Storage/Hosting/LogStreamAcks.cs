using System.Net.Sockets;
using Redoubt.Protocol;
using Redoubt.Protocol.Sockets;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Hosting;

/// <summary>Writes a stream's acknowledgements straight to its socket, on the thread that has something to acknowledge. An acknowledgement that finds
/// the socket full is left out: the next one says more. A writer that stopped reading never holds a thread.</summary>
internal sealed class LogStreamAcks(Segment segment, AppendSession session, StreamChannel channel, DrillState drills) : IDisposable
{
    private readonly Lock _lock = new();
    private readonly byte[] _ack = new byte[LogStream.AckLength];
    private bool _closed;
    private ulong _sentScl;
    private ulong _clock;

    /// <summary>The writer's clock in its newest batch.</summary>
    public ulong Clock { set => Volatile.Write(ref _clock, value); }

    public void Send()
    {
        if (session.Failure is not null || drills.Partitioned)
        {
            channel.Break();
        }
        else if (drills.DelayMs is > 0 and int delay)
        {
            _ = Task.Delay(delay).ContinueWith(_ => SendNow(), TaskScheduler.Default);
        }
        else
        {
            SendNow();
        }
    }

    /// <summary>Nothing is sent from now on: the socket's number may soon be another's.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _closed = true;
        }
    }

    private void SendNow()
    {
        // Before the epoch is looked at: the epoch held at that time of the writer's or later.
        ulong clock = Volatile.Read(ref _clock);
        var (epoch, scl, applied, generation) = segment.Position(session);
        lock (_lock)
        {
            if (_closed)
            {
                return;
            }

            if (epoch == session.Epoch && scl < _sentScl)
            {
                return; // another thread has said more already
            }

            uint room = segment.Room switch
            {
                >= DiskState.Tight => LogStream.TightBit | LogStream.LowBit,
                DiskState.Low => LogStream.LowBit,
                _ => 0,
            };
            room |= segment.Core.Ledger.Shards.LacksPartitions ? LogStream.LacksPagesBit : 0;
            LogStream.WriteAck(_ack, scl, applied, epoch, clock, room, segment.Requests, segment.IsFollowed, generation);
            try
            {
                if (channel.TrySend(_ack) > 0)
                {
                    _sentScl = scl;
                }
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                channel.Break();
            }
        }
    }
}

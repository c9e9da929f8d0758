using System.Buffers.Binary;
using Redoubt.Protocol;
using Redoubt.Simulation.Machine;
using Redoubt.Storage.Chain;
using Redoubt.Storage.LogFiles;

namespace Redoubt.Simulation.Volume;

/// <summary>A writer's log stream to one copy, both ends: bytes come in order or not at all, sometimes twice; the copy's end does what
/// <c>LogStreamHandler</c> does.</summary>
internal sealed class LogConnection(
    int writer, ulong epoch, StorageNode node, GroupCopy copy, SimulatedTime time, SimulatedNetwork network, Random random, Action<string> violated) : ILogWriter
{
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(2);
    private readonly int _life = node.Life;
    private readonly TaskCompletionSource _broken = new();
    private readonly List<byte[]> _received = [];
    private readonly TimeSpan[] _last = new TimeSpan[2];
    private bool _isAwake;
    private ulong _clock;

    public ulong Epoch => epoch;

    public bool IsFenced { get; set; }

    /// <summary>Gets the copy's epoch and SCL, the writer's clock as the copy heard it last, and the generation of the copy's configuration.</summary>
    public Action<ulong, ulong, ulong, ulong>? Acknowledged { get; set; }

    /// <summary>Completes when the stream is broken.</summary>
    public Task Broken => _broken.Task;

    private bool IsDead => Broken.IsCompleted || !node.IsUp || node.Life != _life;

    public void Send(ReadOnlySpan<byte> message)
    {
        byte[] bytes = message.ToArray();
        Carry(toNode: true, () =>
        {
            bool isFirst = _received.Count == 0;
            _received.Add(bytes);
            if (random.Next(200) == 0)
            {
                _received.Add(bytes);
            }

            if (isFirst)
            {
                time.After(TimeSpan.FromMilliseconds(random.NextDouble() * 3), Take);
            }
        });
    }

    public bool IsReplaced { get; set; }

    public bool HasFailed { get; private set; }

    public void Wake()
    {
        // Called under the ledger's lock.
        if (!_isAwake)
        {
            _isAwake = true;
            time.After(TimeSpan.Zero, Answer);
        }
    }

    public void Fail(Exception error)
    {
        if (error is ChainException)
        {
            violated($"storage-{node.Index} group {copy.Group} contradicts epoch {epoch}: {error.Message}");
        }

        HasFailed = true;
        time.After(TimeSpan.Zero, Break);
    }

    public void Break()
    {
        if (_broken.Task.IsCompleted)
        {
            return;
        }

        if (node.IsUp && node.Life == _life)
        {
            copy.Ledger.Appends.Leave(this);
        }

        _broken.TrySetResult();
    }

    private void Take()
    {
        if (IsDead)
        {
            Break();
            return;
        }

        byte[][] messages = [.. _received];
        _received.Clear();
        try
        {
            var frames = new List<PendingAppend>();
            foreach (byte[] message in messages)
            {
                if (message.Length > LogStream.BatchHeaderLength)
                {
                    frames.Add(PendingAppend.Parse(message.AsMemory(LogStream.BatchHeaderLength), this));
                }

                _clock = BinaryPrimitives.ReadUInt64LittleEndian(message.AsSpan(28));
                copy.Ledger.Appends.Hear(
                    this,
                    BinaryPrimitives.ReadUInt64LittleEndian(message.AsSpan(4)),
                    BinaryPrimitives.ReadUInt64LittleEndian(message.AsSpan(12)),
                    BinaryPrimitives.ReadUInt64LittleEndian(message.AsSpan(20)));
            }

            if (frames.Count > 0)
            {
                copy.Ledger.Log.Append(frames);
            }
            else
            {
                Wake();
            }
        }
        catch (Exception e) when (e is CrashException or ObjectDisposedException)
        {
            Break();
        }
    }

    private void Answer()
    {
        _isAwake = false;
        if (IsDead)
        {
            Break();
            return;
        }

        // Before the epoch is looked at, as LogStreamAcks does.
        ulong clock = _clock;
        var (current, scl, _, generation) = copy.Ledger.Appends.Position(this);
        Carry(toNode: false, () => Acknowledged?.Invoke(current, scl, clock, generation));
    }

    private void Carry(bool toNode, Action arrive)
    {
        var at = time.Now + network.Delay();
        ref var last = ref _last[toNode ? 0 : 1];
        last = at > last ? at : last;
        time.After(last - time.Now, () =>
        {
            if (Broken.IsCompleted)
            {
                return;
            }

            if (!network.Carries(writer, node.Number) || IsDead)
            {
                // What is lost is sent again by TCP, until one side gives up.
                time.After(Silence, Break);
                _ = toNode;
                _lost = true;
            }

            if (!_lost)
            {
                arrive();
            }
        });
    }

    private bool _lost;
}

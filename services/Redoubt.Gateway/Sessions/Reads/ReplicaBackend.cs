using System.Buffers;
using Redoubt.Gateway.Login;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Sessions.Pooling;
using Redoubt.Gateway.Startup;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>A backend on a replica. It runs one request at a time, and collects the answer.</summary>
internal sealed class ReplicaBackend : ISocketOwner
{
    private const int CancelAgainMs = 100;

    private static readonly byte[] Rollback = new MessageBuilder('Q').Text("ROLLBACK").ToArray();

    private readonly PooledBackend _pooled;
    private readonly ByteQueue _input = new();

    // The session that has borrowed the backend; null while none has.
    private SessionReads? _user;
    private bool _isRunning;
    private bool _isInTransaction;
    private bool _isSpoiled;
    private bool _isCancelled;

    /// <summary>Takes over a backend with a <see cref="Backend.Report"/>; only in work that was posted to the loop.</summary>
    public ReplicaBackend(ReplicaPool pool, Backend backend, StartupPacket startup)
    {
        Pool = pool;
        _pooled = new PooledBackend(pool.Shared.Loop, backend, startup, this);
        Node = new LinkedListNode<ReplicaBackend>(this);
    }

    public ReplicaPool Pool { get; }

    public PoolKey Key => _pooled.Key;

    /// <summary>The backend's node, which is in its pool's idle list while no session has borrowed it.</summary>
    public LinkedListNode<ReplicaBackend> Node { get; }

    public long IdleSince { get; set; }

    /// <summary>Counts the handovers, so that a session can tell whether the backend still has its state.</summary>
    public long Handovers { get; private set; }

    public bool IsClosed { get; private set; }

    public ReplicaAnswer Answer { get; } = new();

    public void Start() => _pooled.Socket.Start();

    /// <param name="user">Is called back once.</param>
    /// <param name="image">Null if the backend has the session's state already.</param>
    public void Run(SessionReads user, byte[] order, SessionImage? image, ReadOnlySpan<byte> request)
    {
        _user = user;
        _isRunning = true;
        _isCancelled = false;
        var buffer = Pool.Shared.TakeBuffer();
        if (image is not null)
        {
            bool withUnnamed = !Frames.ReplacesUnnamed(request);
            image.WriteHandover(buffer, _pooled.Library, withUnnamed);
            Answer.AwaitsConfirmation = true;
            Handovers++;
            if (!withUnnamed)
            {
                Answer.Changes.Add((Sections.Unnamed, []));
            }
        }

        buffer.Write(request);
        _pooled.Socket.Send([.. order, .. buffer.WrittenSpan]);
    }

    /// <summary>Cancels the running statement. The signal may arrive late, so no other session gets the backend.</summary>
    public void Cancel()
    {
        if (_isRunning && !_isCancelled)
        {
            _isSpoiled = _isCancelled = true;
            Pool.Shared.Loop.Post(() => _ = CancelAsync());
        }
    }

    /// <summary>Ends the session's use of the backend, and abandons what is under way.</summary>
    public void Release()
    {
        _user = null;
        Answer.Clear();
        if (_isRunning || _isSpoiled || IsClosed)
        {
            Close();
        }
        else if (_isInTransaction)
        {
            _isRunning = true;
            _pooled.Socket.Send(Rollback);
        }
        else
        {
            Pool.Return(this);
        }
    }

    public void Close()
    {
        if (!IsClosed)
        {
            IsClosed = true;
            if (_isRunning && !_pooled.Socket.HasEnded)
            {
                _ = _pooled.Backend.CancelAsync();
            }

            _pooled.Socket.Send(Frames.Terminate);
            _pooled.Socket.Dispose();
            _input.Clear();
            Pool.Remove(this);
        }
    }

    public void Lose()
    {
        Close();
        _user?.OnLost();
    }

    public void OnData(RelaySocket source, ReadOnlySpan<byte> data)
    {
        _input.Append(data);
        for (int size; !IsClosed && (size = Frames.SizeOfFirst(_input.Span)) > 0;)
        {
            // A whole answer may be waiting for the primary. What follows it is the backend's last message.
            if (Answer.Status != default)
            {
                Lose();
                return;
            }

            Answer.Add(_input.Span[..size]);
            _input.Consume(size);
            if (Answer.Status != default && _isRunning)
            {
                _isRunning = false;
                _isInTransaction = Answer.Status != 'I';
                _isSpoiled |= Answer.HasObstacle || Answer.HasTraces;
                Finish();
            }
        }

        if (!IsClosed && Answer.Bytes.Length + _input.Length > ReplicaAnswer.MaxBytes)
        {
            _isSpoiled = true;
            Finish();
        }
    }

    public void OnEnd(RelaySocket source) => Lose();

    public void OnFlushed(RelaySocket source)
    {
    }

    public void OnFault(Exception exception)
    {
        Close();
        _user?.OnFault(exception);
    }

    // Repeats the cancel request until the statement ends, because PostgreSQL ignores one while the backend waits for the floor.
    private async Task CancelAsync()
    {
        while (_isRunning && _isCancelled && !IsClosed)
        {
            await _pooled.Backend.CancelAsync();
            await Task.Delay(CancelAgainMs);
        }
    }

    private void Finish()
    {
        if (_user is null)
        {
            Release();
        }
        else
        {
            _user.OnAnswer();
        }
    }
}

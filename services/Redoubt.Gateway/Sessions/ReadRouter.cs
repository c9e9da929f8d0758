using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Sessions.Pooling;
using Redoubt.Gateway.Sessions.Reads;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Sessions;

/// <summary>
/// Joins a session to its <see cref="SessionReads"/>: gives the client what replicas answer, of which the tracker sees nothing, and has
/// the primary repeat a transaction that has left its replica. On the loop only.
/// </summary>
internal sealed class ReadRouter : IReadingSession
{
    private readonly Session _session;
    private readonly PoolMember _member;
    private readonly RelaySocket _client;
    private readonly MessageTracker _tracker;
    private readonly ByteQueue _held;

    public ReadRouter(Session session, RelaySocket client, MessageTracker tracker, ByteQueue held, RouteReads route, int maxBytes)
    {
        (_session, _member, _client, _tracker, _held) = (session, session.Member!, client, tracker, held);
        Reads = new SessionReads(this, _member, held, route, maxBytes);
    }

    public SessionReads Reads { get; }

    bool IReadingSession.IsReadOnlyByDefault => _tracker.Parameters.Find("default_transaction_read_only\0"u8) == "on";

    /// <returns>Whether the held bytes, if there are any, are not for the primary now.</returns>
    public bool Take()
    {
        bool isTaken = Reads.Take(canStart: !_client.IsCongested);
        _member.Backend?.IsOutdated |= Reads.IsUnderWay;

        // A request that the client has left incomplete never runs.
        if (isTaken && _client.HasEnded && !Reads.IsUnderWay && !_client.IsCongested)
        {
            _session.Dispose();
        }

        return isTaken;
    }

    /// <summary>Has the primary repeat the transaction, one request at a time, once the client has a further one.</summary>
    public void ContinueMove(TransactionLog log)
    {
        if (log.IsRepeating || _held.IsEmpty)
        {
            return;
        }

        if (log.Next() is var (order, request))
        {
            _session.Repeat(order, request);
            return;
        }

        byte[]? error = log.Error is not null && !Reads.IsRollingBack() ? log.Error : null;
        Reads.EndMove();
        _session.FinishMove(error);
    }

    /// <summary>Takes a message of the primary's answer to a request that it repeats.</summary>
    public void ReceiveRepeated(TransactionLog log, Message message)
    {
        if (message.Type == 'S')
        {
            _session.Report(message.Body.ToArray());
        }
        else
        {
            _tracker.FromServer(message.Bytes);
            _tracker.TakeReads();
            log.Receive(message);
        }
    }

    void IReadingSession.Deliver(ReplicaAnswer answer)
    {
        _session.NoteActive();
        _member.Backend?.IsOutdated = true;

        // As from PostgreSQL, a new client_encoding follows the rows that have the old one.
        int parametersAt = answer.Parameters.Exists(_tracker.Parameters.IsNew) ? answer.Bytes.Length - Frames.ReadyIdle.Length : 0;
        _client.Send(answer.Bytes.Span[..parametersAt]);
        answer.Parameters.ForEach(_session.Report);
        _client.Send(answer.Bytes.Span[parametersAt..]);
        if (_member.Image.IdleTimeoutMs > 0 || answer.Changes.Exists(change => change.Tag == Sections.Options))
        {
            // Later, when the image has the changes.
            _member.Pool.Shared.Loop.Post(_session.WatchIdleTime);
        }
    }

    void IReadingSession.EndWith(byte[] error) => _session.End(error);

    void IReadingSession.Advance() => _session.Advance();
}

using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Sessions.Pooling;
using Redoubt.Gateway.Sessions.Reads;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Sessions;

/// <summary>
/// Connects a session to its <see cref="SessionReads"/>. It passes replicas' answers to the client, past the tracker, and makes the primary
/// repeat a transaction that has left its replica. On the loop only.
/// </summary>
internal sealed class ReadRouter(
    Session session, RelaySocket client, MessageTracker tracker, ByteQueue held, RouteReads route, int maxBytes) : IReadingSession
{
    private readonly PoolMember _member = session.Member!;

    public SessionReads Reads => field ??= new(this, _member, held, route, maxBytes);

    bool IReadingSession.IsReadOnlyByDefault => tracker.Parameters.Find("default_transaction_read_only\0"u8) == "on";

    /// <returns>Whether the held bytes, if there are any, are not for the primary now.</returns>
    public bool Take()
    {
        bool isTaken = Reads.Take(canStart: !client.IsCongested);
        _member.Backend?.IsOutdated |= Reads.IsUnderWay;

        // A request that the client has left incomplete never runs.
        if (isTaken && client.HasEnded && !Reads.IsUnderWay && !client.IsCongested)
        {
            session.Dispose();
        }

        return isTaken;
    }

    /// <summary>Has the primary repeat the transaction, one request at a time, once the client has a further one.</summary>
    public void ContinueMove(TransactionLog log)
    {
        if (log.IsRepeating || held.IsEmpty)
        {
            return;
        }

        if (log.Next() is var (order, request))
        {
            session.Repeat(order, request);
            return;
        }

        byte[]? error = log.Error is not null && !Reads.IsRollingBack() ? log.Error : null;
        Reads.EndMove();
        session.FinishMove(error);
    }

    /// <summary>Takes a message of the primary's answer to a request that it repeats.</summary>
    public void ReceiveRepeated(TransactionLog log, Message message)
    {
        if (message.Type == 'S')
        {
            session.Report(message.Body.ToArray());
        }
        else
        {
            tracker.FromServer(message.Bytes);
            tracker.TakeReads();
            log.Receive(message);
        }
    }

    void IReadingSession.Deliver(ReplicaAnswer answer)
    {
        session.NoteActive();
        _member.Backend?.IsOutdated = true;

        // As from PostgreSQL, a new client_encoding follows the rows that have the old one.
        int parametersAt = answer.Parameters.Exists(tracker.Parameters.IsNew) ? answer.Bytes.Length - Frames.ReadyIdle.Length : 0;
        client.Send(answer.Bytes.Span[..parametersAt]);
        answer.Parameters.ForEach(session.Report);
        client.Send(answer.Bytes.Span[parametersAt..]);
        if (_member.Image.IdleTimeoutMs > 0 || answer.Changes.Exists(change => change.Tag == Sections.Options))
        {
            // The call is posted, because the image gets the answer's changes only after this method.
            _member.Pool.Shared.Loop.Post(session.WatchIdleTime);
        }
    }

    void IReadingSession.EndWith(byte[] error) => session.End(error);

    void IReadingSession.Advance() => session.Advance();
}

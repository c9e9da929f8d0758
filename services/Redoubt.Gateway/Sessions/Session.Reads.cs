using Redoubt.Gateway.Sessions.Reads;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway.Sessions;

/// <summary>What a session does for its <see cref="SessionReads"/>. The tracker sees nothing of what replicas answer.</summary>
internal sealed partial class Session : IReadingSession
{
    private SessionReads? _reads;

    public bool IsReadOnlyByDefault => _tracker.Parameters.Find("default_transaction_read_only\0"u8) == "on";

    private bool IsReading => _reads is { IsActive: true };

    // The next request must be looked at before a server gets it.
    private bool MayRoute => IsReading || (Member is not null && _group.Reads.IsOn && _tracker.IsIdle);

    public void Deliver(ReplicaAnswer answer)
    {
        _group.LastActive = LastActive = Loop.Now;
        Member!.Backend?.IsOutdated = true;
        answer.Parameters.ForEach(Report);
        _client.Send(answer.Bytes.Span);
        if (IdleTimeoutMs > 0 || answer.Changes.Exists(change => change.Tag == Pooling.Sections.IdleTimeout))
        {
            // Later, when the image has the changes.
            Loop.Post(WatchIdleTime);
        }
    }

    public void EndWith(byte[] error) => End(error);

    /// <returns>Whether the held bytes, if there are any, are not for the primary now.</returns>
    private bool TakeRead()
    {
        if (!MayRoute || !_tracker.IsIdle || _cancelled is not null || (_reads is null && _held.IsEmpty))
        {
            return false;
        }

        _reads ??= new SessionReads(this, Member!, _held, _group.Reads, Math.Min(MaxHeldBytes, _group.Host.Options.MaxMessageBytes));
        bool isTaken = _reads.Take(canStart: !_client.IsCongested);
        Member!.Backend?.IsOutdated |= _reads.IsUnderWay;
        return isTaken;
    }

    // Has the primary repeat the transaction, one request at a time, once the client has a further one.
    private void ContinueMove(TransactionLog log)
    {
        if (log.IsRepeating || _held.IsEmpty)
        {
            return;
        }

        if (log.Next(_reads!.IsEnding) is var (order, request))
        {
            _server!.Send(order);
            ToServer(request, holding: false);
            return;
        }

        if (log.Error is { } error && !_reads.IsRollingBack())
        {
            _cancelled = new CancelledRequests(error) { IsInTransaction = true };
        }

        _reads.EndMove();
        Advance();
    }

    private void ReceiveRepeated(TransactionLog log, Message message)
    {
        if (message.Type == 'S')
        {
            Report(message.Body.ToArray());
        }
        else
        {
            _tracker.FromServer(message.Bytes);
            log.Receive(message);
        }
    }

    private void Report(byte[] parameter)
    {
        if (_tracker.Parameters.Set(parameter))
        {
            _client.Send(new MessageBuilder('S').Bytes(parameter).ToArray());
        }
    }
}

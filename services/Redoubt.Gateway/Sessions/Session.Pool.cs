using System.Text;
using Redoubt.Gateway.Login;
using Redoubt.Gateway.Sessions.Pooling;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway.Sessions;

/// <summary>What a pooled session does for its <see cref="Pool"/>, which decides who has a backend (docs/internals/pooling.md).</summary>
internal sealed partial class Session : IPooledSession
{
    /// <summary>Null unless the session is pooled, which its login decides.</summary>
    public PoolMember? Member { get; private set; }

    public BackendConnector Connector => _connector;

    public DateTimeOffset LoggedInAt { get; } = DateTimeOffset.UtcNow;

    public string? ApplicationName => _tracker.Parameters.Find("application_name\0"u8);

    public bool IsAtRest => _tracker.IsIdle && !_isWorking && _collected.IsEmpty && !_isEnded
        && Member?.Backend is not { AwaitsConfirmation: true };

    public bool HasRequest => !_held.IsEmpty && (!IsReading || _reads!.Move is not null);

    // Further requests wait until the transaction has ended.
    private bool HoldsRequests => _group.IsDraining || Member is { IsOverdue: true };

    public void OnBackendChanged()
    {
        var backend = Member!.Backend;
        (_server, _backend) = (backend?.Socket, backend?.Backend);
        if (backend is null)
        {
            _group.RemoveBackend(this);
            WatchIdleTime();
        }
        else
        {
            _group.NoteBackend(this);
        }

        Advance();
    }

    public void CloseBackend() => Work(async () =>
    {
        await (IsSaved ? Task.CompletedTask : SaveAsync());
        await (NeedsNoBackend && _server is not null ? DetachAsync() : Task.CompletedTask);
    });

    public void FailRequests(byte[] error)
    {
        _cancelled ??= new CancelledRequests(error);
        Advance();
    }

    public void EndRefused(byte[] response)
    {
        _group.Host.NoteRefused();
        End(response);
    }

    /// <returns>The bytes that are meant for the client.</returns>
    private ReadOnlySpan<byte> TakeReports(PoolMember member, ReadOnlySpan<byte> data)
    {
        var backend = member.Backend!;
        data = member.Filter(data);
        if (backend.Refusal is { } refusal)
        {
            TryAnotherBackend(member, backend, refusal);
            return default;
        }

        if (backend is { IsConfirmed: true, Parameters.Count: > 0 })
        {
            // A value that is not ASCII is the session's own, and may have been reported in another session's encoding.
            foreach (byte[] body in backend.Parameters.Where(body => Ascii.IsValid(body) && _tracker.Parameters.Set(body)))
            {
                _client.Send(new MessageBuilder('S').Bytes(body).ToArray());
            }

            backend.Parameters.Clear();
        }

        return data;
    }

    // The backend has ended before it read any of the client's messages, so they are held again.
    private void TryAnotherBackend(PoolMember member, PooledBackend backend, Message refusal)
    {
        if (!backend.NeedsHandover)
        {
            _tracker.Rewind();
            if (member.NoteRefusal(refusal, canRepeat: !backend.Unconfirmed.IsEmpty) is { } reason)
            {
                Refuse(reason);
                return;
            }

            byte[] requests = [.. IsReading ? [] : backend.Unconfirmed, .. _held.Span];
            _reads?.Move?.IsRepeating = false;
            _held.Clear();
            _held.Append(requests);

            // Only a cancel request makes a backend private before it is confirmed.
            _cancelled ??= backend.IsPrivate ? new CancelledRequests() : null;
        }

        _ = Disconnect(politely: false);
        WatchIdleTime();
        Advance();
    }
}

using System.Buffers.Binary;
using Redoubt.Control.Gateway;
using Redoubt.Control.Values;

namespace Redoubt.Gateway.Sessions;

/// <summary>Describes the session for <c>pg_stat_activity</c>, and counts its reads on the primary.</summary>
internal sealed partial class Session
{
    private readonly int _clientPort;
    private LastStatement _lastStatement;

    public ListedSession Describe()
    {
        var activity = Reads switch
        {
            { IsUnderWay: true } => SessionActivity.Reading,
            _ when !_held.IsEmpty || _tracker.Ledger.MayBeRunning => SessionActivity.Queued,
            _ when IsIdle => SessionActivity.Idle,
            _ => SessionActivity.InTransaction,
        };
        var (startup, request) = (Connector.Startup, Connector.Request);
        long began = _lastStatement.Began, idleSince = PostgresClock.Now - ((Loop.Now - LastActive) * TimeSpan.MicrosecondsPerMillisecond);
        byte[] query = Member is null ? [] : _lastStatement.Text(Member.Image, Reads?.Request);
        string address = request.Address.ToString().Split('%')[0];
        return new(Key.ProcessId, startup.Database, startup.User, ApplicationName ?? "", address, _clientPort, query)
        {
            Oids = Member is null ? 0 : BinaryPrimitives.ReadInt64LittleEndian(Member.Image.Identity),
            BackendPid = _backend?.ProcessId ?? 0,
            HasTls = request.Tls,
            Activity = activity,
            IsElsewhere = IsReading || Member is { Backend.IsOutdated: true },
            LoggedIn = PostgresClock.Of(LoggedInAt),
            TransactionBegan = Reads?.TransactionBegan ?? (activity == SessionActivity.Reading ? began : 0),
            QueryBegan = began,
            Changed = activity >= SessionActivity.Queued && began > 0 ? began : Math.Max(began, idleSince),
        };
    }

    private void NoteStatement(ReadOnlySpan<byte> data)
    {
        if (Member is not null && _held.IsEmpty && _tracker.IsClientBetweenMessages && Reads is not { IsUnderWay: true })
        {
            _lastStatement.Note(data);
        }
    }

    private void CountReads()
    {
        if (_tracker.TakeReads() is > 0 and var count && _group.Reads.Mode != GatewayReads.Primary)
        {
            string? routed = _group.Reads.IsOn ? Reads?.Reason : null;
            _group.Reads.CountOnPrimary(count, Member is null ? "pinned" : routed ?? "unavailable");
        }
    }
}

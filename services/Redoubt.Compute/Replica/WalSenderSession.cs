using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Redoubt.Compute.Architectures;
using Redoubt.Compute.Cache;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Replica;

/// <summary>
/// One walreceiver's connection: the sender's side of PostgreSQL's streaming replication protocol (protocol-replication.html), as far as a physical standby
/// uses it: IDENTIFY_SYSTEM, START_REPLICATION, log and keepalives one way, status updates the other.
/// </summary>
/// <param name="receiver">The other side.</param>
/// <param name="origin">System identifier and timeline, and from where on PostgreSQL replays.</param>
/// <param name="version">PostgreSQL's.</param>
/// <param name="follow">Storage's durable log from a position on.</param>
/// <param name="progress">Told what is sent and replayed.</param>
/// <param name="facts">Told of each record before PostgreSQL has it.</param>
/// <param name="pages">Has the pages that it changes there by then; the session's own.</param>
/// <param name="minimums">Says whether PostgreSQL can replay a record.</param>
/// <param name="architecture">Says whether it may read what follows a record.</param>
internal sealed partial class WalSenderSession(
    WalReceiver receiver, ReplicaStart origin, PgVersion version, Func<Lsn, LogTail> follow, ReplicaProgress progress, LogFacts facts, ReplayPages pages,
    StandbyMinimums minimums, ArchitectureGuard architecture) : IDisposable
{
    private const int AskWhileBehindMs = 100;
    private const int AskWhileIdleMs = 1_000;

    /// <summary>PostgreSQL answers each piece of log three times: written, flushed, replayed. For so long after one, its answers wake nobody and are read with the next.</summary>
    private const int AnswersGatherMs = 10;
    private readonly ControlState _control = origin.Control;
    private readonly List<(Lsn, DateTimeOffset)> _commits = [];
    private long _askedAt = Environment.TickCount64;

    /// <summary>Serves it; ends by an exception only.</summary>
    /// <exception cref="EndOfStreamException">The walreceiver has gone.</exception>
    /// <exception cref="OutdatedReplicaException">Storage does not keep the log that it asks for.</exception>
    public void Run()
    {
        receiver.Greet();
        while (receiver.TryRead('Q', waits: true, out var body))
        {
            string query = Encoding.UTF8.GetString(body.TrimEnd((byte)0));
            if (StartPattern().Match(query) is { Success: true } start)
            {
                Stream(Lsn.Parse(start.Groups[1].Value));
            }
            else
            {
                receiver.Send(query.StartsWith("IDENTIFY_SYSTEM", StringComparison.Ordinal) ? Identity() : Refusal(query));
            }
        }
    }

    public void Dispose() => pages.Dispose();

    private ReplicationMessages Identity()
    {
        var answer = new ReplicationMessages();
        answer.AddRow(
            ["systemid", "timeline", "xlogpos", "dbname"],
            [
                _control.SystemIdentifier.ToString(CultureInfo.InvariantCulture), _control.Timeline.ToString(CultureInfo.InvariantCulture),
                new Lsn(Math.Max(progress.Vdl, _control.Lsn.Value)).ToString(), null, // 19 waits for a sender that seems to be behind it
            ]);
        answer.AddText('C', "IDENTIFY_SYSTEM");
        answer.AddReady();
        return answer;
    }

    private static ReplicationMessages Refusal(string query)
    {
        var answer = new ReplicationMessages();
        answer.AddError("0A000", $"this cluster's WAL comes from storage: the replication command '{query}' is not supported");
        answer.AddReady();
        return answer;
    }

    private void Stream(Lsn from)
    {
        var begin = new ReplicationMessages();
        begin.AddCopyBoth();
        receiver.Send(begin);
        var image = new LogImage(version, _control.Timeline, _control.SystemIdentifier, from);

        // PostgreSQL asks from a file's start, and of what is before the log that it replays it looks at the file's first header only.
        Lsn needed = _control.LastOnlineCheckpointRedo;
        if (WalAddress.PageStart(needed) > from + WalAddress.PageSize)
        {
            image.FillTo(from + WalAddress.PageSize);
            Send(image);
            image = new LogImage(version, _control.Timeline, _control.SystemIdentifier, WalAddress.PageStart(needed));
        }

        foreach (var record in origin.LeadIn.Where(r => r.End > from))
        {
            image.Add(record.Start, record.End, record.Bytes);
            progress.LacksSubtransactions |= StandbySnapshot.IsOverflowed(new WalRecord(record.Start, record.End, record.Bytes));
            needed = record.End;
        }

        // At once: while the primary sleeps, no record follows that would take the lead-in along.
        Send(image);
        if (progress.Follows)
        {
            using var tail = follow(needed > from ? needed : from);
            Relay(tail, image);
        }

        // The past does not go on.
        while (true)
        {
            NativePoll.Wait([new PollFd { Fd = receiver.Descriptor, Events = NativePoll.Readable }], AskWhileBehindMs);
            Listen(image.Position);
        }
    }

    private void Relay(LogTail tail, LogImage image)
    {
        for (bool any = false; ;)
        {
            any &= !progress.IsAwaited;
            tail.Receive(any ? AnswersGatherMs : progress.IsIdle ? AskWhileIdleMs : AskWhileBehindMs, alsoFor: any ? -1 : receiver.Descriptor);
            TailEntry? last = null;
            for (any = false; tail.TryTake(out var entry); any = true)
            {
                Add(entry, image);
                last = entry.Kind.EndsRecord() ? entry : last;
            }

            if (any)
            {
                pages.Fetch();
                progress.LastRecord = last;
                progress.Sent(image.Position, _commits);
                _commits.Clear();
                Send(image);
            }
            else
            {
                Listen(image.Position);
            }
        }
    }

    private void Add(in TailEntry entry, LogImage image)
    {
        if (entry.Kind == LogEntryKind.WalRecord)
        {
            var record = new WalRecord(entry.Start, entry.End, entry.Body);
            if (record.End > _control.Lsn && architecture.Forbids(record))
            {
                throw new OutdatedReplicaException("the primary has moved to another CPU architecture");
            }

            if (record.End > _control.Lsn && facts.MeetsLeftover(record))
            {
                // PostgreSQL's replay would keep the old pages, which storage drops.
                throw new OutdatedReplicaException("it may have files that the primary has removed without WAL");
            }

            minimums.Admit(record);
            progress.LacksSubtransactions |= StandbySnapshot.IsOverflowed(record);
            facts.Follow(version, record);
            pages.Expect(record);
        }

        image.Add(entry.Start, entry.End, entry.Body);
        if (entry.CommittedAt is { } at)
        {
            _commits.Add((entry.End, at));
        }
    }

    /// <summary>Sends what the image has. A walreceiver whose answers nobody reads takes no more, so they are read in between.</summary>
    private void Send(LogImage image)
    {
        ulong at = image.Position.Value - (ulong)image.Bytes.Length;
        while (image.Take(WalReceiver.MostLogAtOnce) is { IsEmpty: false } bytes)
        {
            receiver.SendLog(bytes.Span, new Lsn(at), image.Position);
            at += (ulong)bytes.Length;
            Listen(image.Position);
        }
    }

    /// <summary>Takes status updates: <c>r</c>, written, flushed, applied, time, whether to answer; and what queries need: <c>h</c>, time, xmin and its epoch, the same for
    /// catalogs. Asks for one now and then; when PostgreSQL has replayed all that it has, it says so itself (<c>WalRcvForceReply</c> in xlogrecovery.c).</summary>
    private void Listen(Lsn logEnd)
    {
        while (receiver.TryRead('d', waits: false, out var body))
        {
            if (body.Length >= 34 && body[0] == 'r')
            {
                long saidAt = BinaryPrimitives.ReadInt64BigEndian(body[25..]);
                progress.Replayed(new Lsn(BinaryPrimitives.ReadUInt64BigEndian(body[17..])), TransactionTime.ToMoment(saidAt));
            }
            else if (body.Length >= 25 && body[0] == 'h')
            {
                progress.Needs(Transaction(body[9..]), Transaction(body[17..]));
            }
        }

        if (Environment.TickCount64 - _askedAt >= (progress.IsBehind ? AskWhileBehindMs : AskWhileIdleMs))
        {
            _askedAt = Environment.TickCount64;
            receiver.Ask(logEnd);
        }
    }

    private static ulong Transaction(ReadOnlySpan<byte> from) => BinaryPrimitives.ReadUInt32BigEndian(from) is > 0 and var xid
        ? ((ulong)BinaryPrimitives.ReadUInt32BigEndian(from[4..]) << 32) | xid
        : 0;

    [GeneratedRegex("^START_REPLICATION (?:SLOT \\S+ )?(?:PHYSICAL )?([0-9A-F]+/[0-9A-F]+)")]
    private static partial Regex StartPattern();
}

using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Follow;
using Redoubt.Compute.Gateways;
using Redoubt.Compute.Life;
using Redoubt.Control.Peers;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Peers;

/// <summary>
/// Exchanges notes with the peer cluster, and carries out an order to demote. Each cluster publishes its role and progress as a note in its
/// own archive, and reads the other's. Reading and writing are separate loops: a primary must learn of its successor while its own archive
/// is down, and a successor must announce itself while its peer's archive is down.
/// </summary>
internal sealed class PeerWatch(ComputeOptions options, AgentStatus status, ILogger logger)
{
    private const int ProgressEveryMs = 10_000, UnchangedEveryMs = 300_000, UrgentForMs = 90_000, LongLagSeconds = 300;
    private static readonly TimeSpan UrgentPause = TimeSpan.FromMilliseconds(200), UsualPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RoundTimeout = TimeSpan.FromSeconds(20), FirstReadTimeout = TimeSpan.FromSeconds(5);

    private readonly TermState _terms = options.Terms;
    private readonly Nudge _reread = new();
    private readonly TaskCompletionSource _firstRead = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Dictionary<string, PeerNote> _notes = [];
    private volatile string? _fileProblem, _readProblem;
    private volatile OwnArchive? _own;
    private volatile Demotion? _demotion;
    private PeerArchive? _archive;

    /// <summary>The last note that was stored, and when. All times here are <see cref="Environment.TickCount64"/> values.</summary>
    private (PeerNote? Note, long At) _written;

    /// <summary>The primary's current challenge (see <see cref="Demotion"/>), and when a challenge was last new.</summary>
    private (string? Text, long At) _challenge;

    // The time in the followed archive's last heartbeat that this volume has reached; when to read the heartbeat next; and until when the
    // loops use the short pause.
    private long _heartbeatTicks, _heartbeatAt, _hurriesUntil;

    private string Role
    {
        get
        {
            bool isPrimary = _terms.Newest is null ? status.Follow is null : !_terms.IsStandby;
            if (isPrimary)
            {
                return PeerRoles.Primary;
            }

            return status.Follow?.Divergence is null ? PeerRoles.Standby : PeerRoles.Diverged;
        }
    }

    /// <summary>Whether the cluster has had a peer, and has not yet stored the note that says that it has left the pair.</summary>
    private bool OwesLastNote => _terms.WasPaired && _written.Note?.Role != PeerNote.Left;

    /// <summary>The volume whose archive this standby follows; null on a primary.</summary>
    private string? Followed => _terms.IsStandby ? _terms.Newest!.PeerOf(options.Volume) : null;

    /// <summary>
    /// The peer's volume and note. A standby's peer is the volume that it follows, and a primary's is the most advanced standby.
    /// </summary>
    private KeyValuePair<string, PeerNote> Peer => _notes.Where(each => each.Key == (Followed ?? each.Key))
        .OrderBy(each => (each.Value.Term, each.Value.Role == PeerRoles.Standby, each.Value.Received)).LastOrDefault();

    private string? ExchangeProblem =>
        _fileProblem ?? _readProblem ?? (_own?.Problem is { } problem ? $"its own archive does not work: {problem}" : null);

    /// <summary>The time up to which this standby is known to have all commits; null if it is unknown.</summary>
    private DateTimeOffset? CompleteUntil =>
        Math.Max(_heartbeatTicks, status.Follow?.CommitTicks ?? 0) is > 0 and var ticks ? new DateTimeOffset(ticks, TimeSpan.Zero) : null;

    /// <summary>
    /// Starts the watch, which runs until it is stopped. Returns when the peer's archive has been read once, or after a timeout.
    /// </summary>
    public async Task StartAsync(CancellationToken stop)
    {
        status.Peer = Report;
        if (_terms.HasFile)
        {
            _ = Task.Run(() => Task.WhenAll(ReadFileAsync(stop), RepeatAsync(ReadAsync, stop), RepeatAsync(WriteAsync, stop)), stop);
            await (_terms.Settings.Url is null ? Task.CompletedTask : _firstRead.Task.WaitAsync(FirstReadTimeout, stop))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Reread() => _reread.Set();

    private static long? SecondsSince(DateTimeOffset? time) =>
        time is null ? null : Math.Max(1, (long)Math.Ceiling((DateTimeOffset.UtcNow - time.Value).TotalSeconds));

    private PeerStatus? Report()
    {
        // The record and the term are read before the role. A role that is newer than the term is corrected by the next report, whereas an
        // old role must never be reported for a later term.
        var (record, term) = (_terms.Newest, _terms.Term);
        if (!_terms.HasRead || (record is null && _terms.Settings.Url is null))
        {
            return null;
        }

        var peer = Peer.Value;
        var own = _own;
        var refused = _demotion is { Refusal: not null } demotion ? demotion : null;
        var report = new PeerStatus(Role, term) { Record = record, UnarrivedCommits = status.Follow?.Divergence?.Commits };
        if (_terms.Settings.Url is null)
        {
            return report;
        }

        ulong vdl = status.Writer?.Vdl ?? status.Sleep.Vdl;
        report = report with
        {
            PeerRole = peer?.Role == PeerNote.Left ? null : peer?.Role,
            RecordArchived = Lsn.TryParse(record?.Lsn, out var end) ? record!.Is(_terms.Stored) && own?.At > end.Value : null,
            Refusal = refused?.Refusal,
            RefusedRequest = refused?.Order.Request,
            Problem = ExchangeProblem ?? peer switch
            {
                null => _archive?.Unreadable ?? "no cluster that archives to the peer URL has this one as its peer yet",
                { Role: PeerRoles.Diverged } => "its peer has diverged, and must rejoin",
                { Role: PeerNote.Left } => "its peer has left the pair, and does not stop for a promotion",
                _ when _terms.OtherSuccessor is not null => "another standby has taken over from its peer",
                { Role: PeerRoles.Primary } when Followed is null && record is { Forced: true } =>
                    "its peer has not confirmed that it has stopped, and may take writes too",
                _ when Followed is null && peer.Received < vdl && SecondsSince(peer.CompleteUntil) > LongLagSeconds =>
                    "its standby is more than five minutes behind, or has stopped",
                _ => report.Role == PeerRoles.Standby ? status.Follow?.Problem : null,
            },
        };
        return report.Role switch
        {
            PeerRoles.Standby => report with { LagSeconds = status.Follow?.LagMs / 1000, AtRiskSeconds = SecondsSince(CompleteUntil) },
            PeerRoles.Primary => report with
            {
                LagSeconds = peer switch
                {
                    not { Role: PeerRoles.Standby } => null,
                    _ => peer.Received >= vdl ? 0 : SecondsSince(peer.CompleteUntil),
                },
                // The seconds of commits that would be lost with this cluster: none if its archive or its standby has all WAL, and
                // otherwise the archive's lag plus the age of that figure.
                AtRiskSeconds = own switch
                {
                    _ when own?.At >= vdl || peer?.Received >= vdl => 0,
                    { Problem: null } or { LagMs: > 0 } => (own.LagMs / 1000) + (long)UsualPause.TotalSeconds,
                    _ => null,
                },
            },
            _ => report,
        };
    }

    private async Task ReadFileAsync(CancellationToken stop)
    {
        while (true)
        {
            await _reread.WaitAsync(Cadence.Left(UsualPause), stop).ConfigureAwait(false);
            try
            {
                _terms.ReadFile();
                _fileProblem = null;
            }
            catch (ConfigurationException e)
            {
                _fileProblem = e.Message;
            }
        }
    }

    private async Task RepeatAsync(Func<CancellationToken, Task> round, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await _terms.WhenAsync(() => _terms.Settings.Url is not null || OwesLastNote, stop).ConfigureAwait(false);
            var changed = _terms.Changed;
            using var limit = stop.WithTimeout(RoundTimeout);
            var running = round(limit.Token);
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (running.Exception?.InnerException is { } error)
            {
                // The loop must survive the error, or a primary would not learn of its successor.
                logger.Unexpected(error);
            }

            bool hurries = _terms.IsUrgent || Environment.TickCount64 < _hurriesUntil;
            await Task.WhenAny(changed, Task.Delay(hurries ? UrgentPause : UsualPause, stop)).ConfigureAwait(false);
        }
    }

    private async Task ReadAsync(CancellationToken stop)
    {
        if (_terms.Settings.Url is null)
        {
            return;
        }

        try
        {
            if (_terms.Settings is { Url: { } url, KeyFile: var key } && _archive?.Place != (url, key))
            {
                Interlocked.Exchange(ref _archive, null)?.Dispose();
                (_archive, _notes) = (new PeerArchive(url, key, options.Volume), []);
            }

            // While no known standby has answered the challenge, all volumes under the URL are searched.
            bool isUnanswered = _demotion?.Challenge is { } asked && _notes.Values.All(note => note.Challenge != asked);
            ApplyNotes(await _archive!.ReadAsync(Followed, isUnanswered, stop).ConfigureAwait(false));
            if (Followed is { } followed && status.Writer is { } writer && Environment.TickCount64 >= _heartbeatAt)
            {
                var heartbeat = await _archive.HeartbeatAsync(followed, stop).ConfigureAwait(false);
                _heartbeatTicks = heartbeat?.LogEnd <= writer.Vdl ? heartbeat.Time.UtcTicks : _heartbeatTicks;
                _heartbeatAt = Environment.TickCount64 + ProgressEveryMs;
            }

            _readProblem = null;
        }
        catch (Exception e) when (e is ObjectStoreException or ArchiveException or FormatException or OperationCanceledException)
        {
            _readProblem = $"its peer's archive cannot be read: {(e is OperationCanceledException ? "it does not answer" : e.Message)}";
        }

        // A standby polls quickly for a while after a new challenge, because a handover is then under way.
        _terms.IsUrgent = _terms.IsStandby && Environment.TickCount64 < _challenge.At + UrgentForMs
            && (_challenge.Text is not null || _terms.Newest?.Primary == options.Volume);
        _firstRead.TrySetResult();
    }

    private void ApplyNotes(Dictionary<string, PeerNote> notes)
    {
        _notes = notes;
        foreach (var (volume, note) in notes)
        {
            _terms.Hear(note.Record);

            // No term record names a newly created standby, and its resource may be recreated from Git without its status. A primary's note
            // that names this volume as its peer therefore counts as such a record.
            _terms.Hear(note.Role == PeerRoles.Primary && note.Peer == options.Volume ? new(note.Term, volume, [options.Volume]) : null);
        }

        string? challenge = Followed is not null && Peer.Value is { Role: PeerRoles.Primary } primary ? primary.Challenge : null;
        _challenge = (challenge, challenge is null || challenge == _challenge.Text ? _challenge.At : Environment.TickCount64);
        if (_terms.IsStandby && !status.IsReplica)
        {
            status.Sleep.Wake("the promotion of its peer");
        }
    }

    private async Task WriteAsync(CancellationToken stop)
    {
        if (!_terms.HasRead)
        {
            return;
        }

        // A follower without any term record is the standby of the volume that it follows.
        if (_terms.Newest is null && status.Follow is not null && options.Follow is { } source)
        {
            _terms.Hear(new TermRecord(_terms.Term, source.Volume, [options.Volume]));
        }

        var order = _terms.Settings.Demote is { } given && given.Term == _terms.Term && Role == PeerRoles.Primary ? given : null;
        _demotion = _demotion switch
        {
            _ when order is null => null,
            { IsOver: false } running when running.Order == order => running,
            _ => new Demotion(order, options, status, logger),
        };
        if (_demotion is { Refusal: null } demotion)
        {
            _hurriesUntil = Environment.TickCount64 + (ProgressEveryMs / 2);
            await demotion.AdvanceAsync(_notes, ExchangeProblem, stop).ConfigureAwait(false);
        }

        if (status.Writer is { } writer)
        {
            var note = await NoteAsync(writer.Vdl, stop).ConfigureAwait(false);
            _own = await OwnArchive.AskAsync(writer, IsDue(note) ? note : null, stop).ConfigureAwait(false);
            _written = _own.HasNote ? (note, Environment.TickCount64) : _written;
        }
    }

    private async Task<PeerNote> NoteAsync(ulong vdl, CancellationToken stop)
    {
        // The term is read before the role, so that this volume never claims to be the primary of a term that it has only heard of.
        var (term, record) = (_terms.Term, _terms.Newest);
        string role = _terms.Settings.Url is null ? PeerNote.Left : Role;
        var note = new PeerNote(role, term, Followed ?? Peer.Key, record?.Lsn is null ? null : record);
        if (note.Role != PeerRoles.Standby)
        {
            return note with { Challenge = _demotion?.Challenge };
        }

        note = note with { Received = vdl, CompleteUntil = CompleteUntil, Challenge = _terms.IsUrgent ? _challenge.Text : null };
        return note.Challenge is null ? note : await StandbyAnswer.AddToAsync(note, options, status, _own, stop).ConfigureAwait(false);
    }

    /// <summary>
    /// Whether a note must be written now. Object stores charge for each write, so a note that differs only in progress is written less
    /// often. An unchanged note is written rarely, in case the stored one was lost.
    /// </summary>
    private bool IsDue(PeerNote note)
    {
        if (_written.Note is not { } last)
        {
            return true;
        }

        bool isProgress = note.Challenge is null && last == note with { Received = last.Received, CompleteUntil = last.CompleteUntil };
        long age = Environment.TickCount64 - _written.At;
        return note == last ? age >= UnchangedEveryMs : !isProgress || age >= ProgressEveryMs;
    }
}

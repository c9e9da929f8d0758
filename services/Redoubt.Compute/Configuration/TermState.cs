using System.Text;
using Redoubt.Control.Peers;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Configuration;

/// <summary>
/// Tracks whether the cluster is the primary or the standby of its peer. The WAL, the peer's archive and the peer file can each make it a
/// standby. Only a record in its own WAL makes it the primary again. Thread-safe.
/// </summary>
internal sealed class TermState(string volume, string? file)
{
    private readonly Lock _gate = new();
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private string? _text;

    public PeerSettings Settings { get; private set; } = new();

    /// <summary>The newest record that names this volume.</summary>
    public TermRecord? Newest { get; private set; }

    /// <summary>The last record in the volume's WAL, as its writer has seen it.</summary>
    public TermRecord? Stored { get; private set; }

    /// <summary>Whether this process has been the volume's writer, and so knows <see cref="Stored"/>.</summary>
    public bool HasRead { get; private set; }

    /// <summary>The standby to which the run of an epoch shall hand over.</summary>
    public (string Successor, ulong Epoch)? Approved { get => Get(() => field); set => Change(() => field = value); }

    /// <summary>The peer is about to hand over, so its archive is read without the usual pauses.</summary>
    public bool IsUrgent { get; set => Change(() => field = value); }

    public bool HasFile => file is not null;

    /// <summary>The file has been there, so the cluster has or had a peer.</summary>
    public bool WasPaired { get; private set; }

    public long Term => Get(() => Math.Max(Newest?.Term ?? TermRecord.First, Stored?.Term ?? TermRecord.First));

    public bool IsStandby => Get(() => Newest is { } newest && (newest.Primary != volume || (HasRead && !newest.Is(Stored))));

    /// <summary>The WAL has the record that makes this volume the primary, and no later one is known.</summary>
    public bool IsSuccessor => Get(() => HasRead && Newest is not null && !IsStandby);

    /// <summary>A third volume to which the followed one has handed over. It does not read this one's archive.</summary>
    public string? OtherSuccessor => Get(() =>
        Newest is not null && Stored is { } stored && stored.Primary != volume && stored.Term > Newest.Term
        && stored.Demotes(Newest.PeerOf(volume)) ? stored.Primary : null);

    /// <summary>The settings under which the follower has proved that it has all of the archive.</summary>
    public PeerSettings? CaughtUpFor { get; set; }

    public bool IsPromotionDue =>
        Get(() => IsStandby && Settings.Promote == Term && (Settings.PromotesNow || ReferenceEquals(CaughtUpFor, Settings)));

    public Task Changed => Get(() => _changed.Task);

    /// <summary>Whether the database is a restored copy. Peers are one database, so a handover passes the copy id on.</summary>
    public Guid? CopyId(Guid? configured)
    {
        if (Settings is { Url: null, Known: null } || Newest is not { Lsn: not null } newest)
        {
            return configured;
        }

        return Guid.TryParse(newest.CopyId, out var id) ? id : null;
    }

    /// <exception cref="ConfigurationException">The file is unusable. The settings stay as they were.</exception>
    public void ReadFile()
    {
        string? text;
        try
        {
            text = File.Exists(file) ? File.ReadAllText(file) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException($"The peer file cannot be read: {e.Message}");
        }

        if (text != _text)
        {
            var settings = PeerJson.TryParse(Encoding.UTF8.GetBytes(text ?? "{}"), PeerJson.Default.PeerSettings);
            if (settings is null || settings.Known?.IsValid() == false)
            {
                throw new ConfigurationException($"The peer file {file} is damaged, or of a newer release.");
            }

            WasPaired = true;
            Change(() => (_text, Settings, Newest) = (text, settings, TermRecord.NewestOf(volume, Newest, settings.Known)));
        }
    }

    public void Hear(TermRecord? record) => Change(() => Newest = TermRecord.NewestOf(volume, Newest, record));

    /// <summary>Takes the last record of the durable WAL from the volume's writer.</summary>
    public void Store(TermRecord? record) =>
        Change(() => (Stored, HasRead, Newest) = (record, true, TermRecord.NewestOf(volume, Newest, record)));

    /// <summary>The record by which this primary hands over at the end of its WAL.</summary>
    public TermRecord Handover(string successor, Lsn end, Guid? copy) => Get(() =>
        new TermRecord(Term + 1, successor, TermRecord.StandbysAfter(Newest, volume, successor))
        {
            Lsn = end.ToString(),
            CopyId = copy?.ToString("D"),
        });

    /// <summary>
    /// The record by which this standby takes over without a handover. Terms alternate between the peers, so that both never claim the
    /// same one. The old primary may still run, so the database becomes a copy.
    /// </summary>
    public TermRecord Takeover(Lsn end) => Get(() =>
        new TermRecord(
            Term + (Newest!.Primary == volume ? 2 : 1), volume,
            [.. TermRecord.StandbysAfter(Newest, Newest.PeerOf(volume), volume).Union(OtherSuccessor is { } other ? [other] : [])])
        {
            // A diverged volume shares its WAL with its peer only up to that one's promotion.
            Lsn = Awaited()?.Lsn is { } fork && Lsn.Parse(fork) < end ? fork : end.ToString(),
            Forced = true,
            CopyId = Guid.NewGuid().ToString("D"),
        });

    /// <summary>The record of a later term that the WAL has yet to reach, or has missed.</summary>
    public TermRecord? Awaited() =>
        Get(() => Newest is { Lsn: not null } newest && !newest.Is(Stored) && !(Stored?.Term > newest.Term) ? newest : null);

    public async Task WhenAsync(Func<bool> holds, CancellationToken cancellation)
    {
        for (var changed = Changed; !holds(); changed = Changed)
        {
            await changed.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    private T Get<T>(Func<T> read)
    {
        lock (_gate)
        {
            return read();
        }
    }

    private void Change(Action change)
    {
        lock (_gate)
        {
            var before = (Settings, Newest, Stored?.Term, HasRead, Approved, IsUrgent);
            change();
            if (before != (Settings, Newest, Stored?.Term, HasRead, Approved, IsUrgent))
            {
                _changed.SetResult();
                _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            }
        }
    }
}

using System.Text;
using Redoubt.Control.Peers;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Configuration;

/// <summary>
/// Tracks whether the cluster is the primary or the standby of its peer. A term is the time for which one of the two is the primary, and a
/// <see cref="TermRecord"/> begins each term. A record from the WAL, the peer's archive or the peer file can make the cluster a standby.
/// Only a record in its own WAL makes it the primary again. Thread-safe.
/// </summary>
internal sealed class TermState(string volume, string? file)
{
    private readonly Lock _gate = new();
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The peer file's contents at the last successful read; null if there was no file.</summary>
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

    /// <summary>Whether the peer is about to hand over, so that its archive must be read without the usual pauses.</summary>
    public bool IsUrgent { get; set => Change(() => field = value); }

    public bool HasFile => file is not null;

    /// <summary>Whether the peer file has ever existed during this process, which means that the cluster has or had a peer.</summary>
    public bool WasPaired { get; private set; }

    public long Term => Get(() => Math.Max(Newest?.Term ?? TermRecord.First, Stored?.Term ?? TermRecord.First));

    public bool IsStandby => Get(() => Newest is { } newest && (newest.Primary != volume || (HasRead && !newest.Is(Stored))));

    /// <summary>The WAL has the record that makes this volume the primary, and no later one is known.</summary>
    public bool IsSuccessor => Get(() => HasRead && Newest is not null && !IsStandby);

    /// <summary>
    /// A third volume to which the followed peer has handed over; null if there is none. That volume does not read this one's archive.
    /// </summary>
    public string? OtherSuccessor => Get(() =>
        Newest is not null && Stored is { } stored && stored.Primary != volume && stored.Term > Newest.Term
        && stored.Demotes(Newest.PeerOf(volume)) ? stored.Primary : null);

    /// <summary>
    /// The settings object under which the follower has proved that it has applied the whole archive. New settings void the proof.
    /// </summary>
    public PeerSettings? CaughtUpFor { get; set; }

    /// <summary>
    /// Whether this standby shall become the primary: promotion is requested for the current term, and is either forced or the standby has
    /// caught up.
    /// </summary>
    public bool IsPromotionDue =>
        Get(() => IsStandby && Settings.Promote == Term && (Settings.PromotesNow || ReferenceEquals(CaughtUpFor, Settings)));

    /// <summary>Completes at the next change of the state.</summary>
    public Task Changed => Get(() => _changed.Task);

    /// <summary>
    /// Returns the id that marks the database as a restored copy, or null if it is the original. Peers are one database, so the id in the
    /// newest term record overrides the configured one.
    /// </summary>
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

    /// <summary>Notes a record that does not come from the volume's writer, if it is newer than the known one.</summary>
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

    /// <summary>The record of a later term that this volume's WAL has yet to reach, or has missed; null if there is none.</summary>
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

    /// <summary>Applies a change under the lock, and completes <see cref="Changed"/> if the observable state differs afterwards.</summary>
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

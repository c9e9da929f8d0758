using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Control.Restores;
using Redoubt.Protocol;
using Redoubt.Simulation.Machine;
using Redoubt.Storage;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Restore;
using Redoubt.Wal;

namespace Redoubt.Simulation.Volume;

/// <summary>The archive that the copies write, in a store that fails, and what must be in it: whatever moment is restored from it is what the clients were told.</summary>
internal sealed class Archived
{
    private const string Volume = "volume";
    private const ulong FirstRecord = 0x1000000;
    private static readonly TimeSpan Beginning = TimeSpan.FromSeconds(10);
    private readonly SimulatedStore _store;
    private readonly SimulatedTime _time;
    private readonly VolumeShape _shape;
    private readonly Random _random;
    private readonly Truth _truth;
    private readonly Func<IEnumerable<GroupCopy>> _copies;
    private readonly Action<string> _violated;
    private readonly DrillState _drills = new();
    private readonly BaseWatch _watch;
    private bool _isPeace;
    private Truth? _undone;
    private string? _foreign;
    private readonly VolumeArchive _seen;
    private readonly (ulong Begin, ulong End, TimeSpan Since)[] _groups;

    /// <param name="shape">Of the volume.</param>
    /// <param name="time">Of the simulation.</param>
    /// <param name="random">Chance.</param>
    /// <param name="truth">What clients were told.</param>
    /// <param name="copies">All copies that run.</param>
    /// <param name="violated">Gets what promise was broken.</param>
    /// <param name="isStrained">It gets <see cref="Faults"/>, and a short retention.</param>
    public Archived(VolumeShape shape, SimulatedTime time, Random random, Truth truth, Func<IEnumerable<GroupCopy>> copies, Action<string> violated, bool isStrained)
    {
        (_copies, _violated) = (copies, violated);
        (_shape, _time, _random, _truth) = (shape, time, random, truth);
        _store = new SimulatedStore(time, random);
        _groups = new (ulong, ulong, TimeSpan)[shape.Groups];
        _seen = new VolumeArchive(_store.Open(), new ObjectSeal(), Volume);
        _store.Storing = Store;
        Options = new ArchiveOptions("file:///archive") { BaseBytes = 2 << 10, MergeRunLength = 3, MergeGrace = TimeSpan.FromSeconds(2), Retention = random.Next(2) == 0 ? TimeSpan.Zero : TimeSpan.FromSeconds(20), RetirementGrace = TimeSpan.FromSeconds(2), AuditEvery = TimeSpan.FromSeconds(15) };
        if (isStrained)
        {
            Faults = new ArchiveFaults(_store, time, random, () => _isPeace);
            Options = Options with
            {
                BaseBytes = 256,
                Retention = TimeSpan.FromSeconds(4),
                RetirementGrace = TimeSpan.FromSeconds(random.Next(2)),
                SectionParts = random.Next(2) == 0 ? 1 : Options.SectionParts,
            };
        }

        _watch = new BaseWatch(Volume, time, Options.Retention, (goal, holds) => Faults?.Probes.Reach(goal, holds), violated);
        (_store.Stored, _store.Deleting) = (_watch.Stored, _watch.Deleting);
    }

    /// <summary>Null outside <see cref="Profile.Archives"/>.</summary>
    public ArchiveFaults? Faults { get; }

    /// <summary>How it is written: bases soon, and in some schedules what is old goes.</summary>
    public ArchiveOptions Options { get; }

    /// <summary>Moments that were restored, and right.</summary>
    public int Restored { get; private set; }

    /// <summary>Somebody restores one moment or another, while the store fails.</summary>
    public void NextRestore() => _time.After(TimeSpan.FromMilliseconds(_random.Next(500, 5000)), async () =>
    {
        if (_isPeace)
        {
            return;
        }

        try
        {
            if (_truth.End > FirstRecord)
            {
                await RestoreAsync(Open(() => false), FirstRecord + (ulong)_random.NextInt64((long)(_truth.End - FirstRecord))).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is ObjectStoreException or ArchiveException or LogFrameException)
        {
            // Refused, or not there yet.
        }

        NextRestore();
    });

    /// <summary>Makes all groups of the archive as they were at an LSN, and compares.</summary>
    private async Task RestoreAsync(VolumeArchive archive, ulong lsn)
    {
        var point = await new RestorePlanner(archive).AtLsnAsync(new Lsn(lsn), default).ConfigureAwait(false);
        var truth = lsn <= _undone?.End ? _undone : _truth;
        if (point.At != truth.EndUpTo(lsn))
        {
            _violated($"of the archive {point.At:X} is restored for {lsn:X}; it is {truth.EndUpTo(lsn):X}");
        }

        for (int g = 0; g < _shape.Groups; g++)
        {
            var pages = new ArchivedPages(archive, g, new ArchivePoint("", null, point.Base.At, point.At));
            var values = new long[Writer.Pages];
            ulong end = 0;
            await foreach (var chunk in pages.BaseAsync(default).ConfigureAwait(false))
            {
                end = chunk.Pin?.GroupEnd ?? end;
            }

            await foreach (var chunk in pages.AllAsync(default, default).ConfigureAwait(false))
            {
                var image = new byte[PageRedo.PageSize];
                for (int i = 0; i < chunk.Pages.Length; i++)
                {
                    if (!PackedPage.TryUnpack(chunk.Pages.Span[i].Span, image))
                    {
                        throw new ArchiveException("a page cannot be unpacked");
                    }

                    var (page, value) = ModelPinnedPages.Read(chunk.Keys.Span[(i * PageKey.EncodedLength)..], image);
                    values[page] = value;
                }
            }

            await foreach (var frame in pages.LogAsync(0, default).ConfigureAwait(false))
            {
                foreach (var entry in LogFrame.Checked(frame.Span).Entries)
                {
                    if (entry.End.Value > end && entry.End.Value <= point.At)
                    {
                        end = entry.End.Value;
                        if (entry.Kind.EndsRecord())
                        {
                            var row = Cells.RowOf(entry);
                            values[row.Page] = row.Value;
                        }
                    }
                }
            }

            // Only the confirmation finds a page that the writer has read wrong.
            bool mayBeWrong = Faults?.Probes[Goal.WrongPageRead] > 0 && _watch.WasUnconfirmed(point.Base.At);
            for (int page = 0; page < values.Length && !mayBeWrong; page++)
            {
                if (values[page] != truth.Value(g, page, point.At))
                {
                    _violated($"page {page} of group {g} at {point.At:X} is restored as {values[page]:X} from the base of {point.Base.At:X}; it is {truth.Value(g, page, point.At):X}");
                }
            }
        }

        Restored++;
    }

    /// <summary>Times that log was missing in it for good, because no copy had it any more: a new base is made then.</summary>
    public int Gaps { get; private set; }

    /// <summary>The store breaks and works again, until there is peace.</summary>
    public void NextFault() => _time.After(TimeSpan.FromMilliseconds(_random.Next(4000)), () =>
    {
        if (!_isPeace)
        {
            _drills.Archive = _drills.Archive == ArchiveFault.None && (Faults is null || _random.Next(8) == 0) ? (ArchiveFault)_random.Next(1, Enum.GetValues<ArchiveFault>().Length) : ArchiveFault.None;
            NextFault();
        }
    });

    /// <summary>The store works from now on.</summary>
    public void MakePeace() => (_isPeace, _drills.Archive) = (true, ArchiveFault.None);

    /// <summary>Records found in it at the end.</summary>
    public int Records { get; private set; }

    /// <summary>The archive as one life of a process has it.</summary>
    public VolumeArchive Open(Func<bool> isDead) => new(new DrilledStore(_store.Open(isDead), _drills, _time), new ObjectSeal(), Volume);

    /// <summary>Follows where the log in it goes on without a gap.</summary>
    private void Store(string name)
    {
        if (!LogObject.TryParse(name[(Volume.Length + 1)..], out var piece))
        {
            return;
        }

        if (_undone is not null)
        {
            _foreign ??= piece.To > _undone.GroupEnd(piece.Group) ? name : null;
            return;
        }

        ref var group = ref _groups[piece.Group];
        if (group.End == 0 || piece.From > group.End)
        {
            // Copies that begin at the same time do not see each other's first pieces, and begin at different places: who takes over then makes a base.
            ulong end = _time.Now - group.Since < Beginning ? 0 : group.End;
            if (end > 0 && _copies().FirstOrDefault(c => c.Group == piece.Group && c.Ledger.State() is { Joined: true } state && state.LogStart <= end && state.Scl > end) is { } copy)
            {
                _violated($"the archive of group {piece.Group} goes on at {piece.From:X} behind {end:X}, and a copy has the log from {copy.Ledger.Chain.LogStart:X} on");
            }

            Gaps += end == 0 ? 0 : 1;
            group = (piece.From, piece.To, _time.Now);
        }

        // What a process had sent before it died may come late, also when nobody counts on it any more.
        group.End = Math.Max(group.End, piece.To);
    }

    /// <summary>What is not as it must be once all copies are whole; null: nothing.</summary>
    public string? WhatIsWrong()
    {
        int records = 0;
        for (int g = 0; g < _shape.Groups; g++)
        {
            var (from, end, _) = _groups[g];
            if (end < _truth.GroupEnd(g))
            {
                return $"the archive of group {g} ends at {end:X}, acknowledged is {_truth.GroupEnd(g):X}";
            }

            // Whoever was told something can have it back, and nobody gets what was never told. Log before the oldest base may be gone.
            if (new RestorePlanner(_seen).CompleteBasesAsync(default).Result is { Count: > 0 } bases)
            {
                from = Math.Max(from, _seen.ReadBaseAsync(bases[0], g, default).Result.GroupEnd);
            }

            end = from;
            var expected = _truth.Records(g).Where(r => r.End > from && r.End >= FirstRecord).GetEnumerator();
            foreach (var piece in LogChain.FollowAsync(_seen, g, from, default).ToBlockingEnumerable())
            {
                foreach (var frame in LogFrames.Split(_seen.ReadLogAsync(piece, default).Result))
                {
                    foreach (var entry in LogFrame.Checked(frame.Span).Entries)
                    {
                        if (entry.End.Value <= end)
                        {
                            continue;
                        }

                        if (entry.PrevEnd.Value != end)
                        {
                            return $"the archive of group {g} has {entry.End.Value:X} behind {entry.PrevEnd.Value:X}, and reaches {end:X}";
                        }

                        end = entry.End.Value;
                        if (entry.Kind.EndsRecord() && end >= FirstRecord && (!expected.MoveNext() || expected.Current.Row != Cells.RowOf(entry)))
                        {
                            return $"the archive of group {g} has the record {Cells.RowOf(entry)}, it is {expected.Current}";
                        }

                        records += entry.Kind.EndsRecord() ? 1 : 0;
                    }
                }
            }

            if (expected.MoveNext())
            {
                return $"the archive of group {g} lacks {expected.Current}";
            }
        }

        Records = records;
        return WhatIsNotRestored();
    }

    /// <summary>All disks are about to be put back. The archive has the history so far, and must take no other.</summary>
    public void KeepHistory() => _undone = _truth.Copy();

    /// <summary>After <see cref="KeepHistory"/>: what the archive has lost of that history, or taken of the next; null: nothing.</summary>
    public string? WhatIsMixed()
    {
        foreach (ulong lsn in new RestorePlanner(_seen).CompleteBasesAsync(default).Result.Append(_undone!.End))
        {
            try
            {
                RestoreAsync(_seen, lsn).GetAwaiter().GetResult();
                _foreign ??= lsn > _undone.End ? $"a base backup at {lsn:X}" : null;
            }
            catch (ArchiveException e) when (lsn == _undone.End && _foreign is null)
            {
                return $"the archive no longer restores {lsn:X}: {e.Message}";
            }
            catch (ArchiveException)
            {
                // In a gap.
            }
        }

        return _foreign is null ? null : $"the archive has the undone history up to {_undone.End:X}, and {_foreign} of the new one";
    }

    /// <summary>All that is in the archive can be restored: each base, the end, and what is between.</summary>
    private string? WhatIsNotRestored()
    {
        var bases = new RestorePlanner(_seen).CompleteBasesAsync(default).Result;

        // No gap excuses a point within the window that an audit finds.
        var audit = new ArchiveAudit(_seen).RunAsync(null, 0, default).Result;
        if (bases.Count > 0 && !audit.IsHealthy)
        {
            return $"the audit of the archive says: {audit.Problem}";
        }

        if (new ArchiveAudit(_seen).IsConfirmedAsync(default).Result == false)
        {
            return "the newest base backup is not confirmed";
        }

        foreach (ulong lsn in bases.Append(_truth.End).Concat(bases.Select(b => b + ((_truth.End - b) / 2))))
        {
            try
            {
                RestoreAsync(_seen, lsn).GetAwaiter().GetResult();
            }
            catch (ArchiveException e) when (lsn == _truth.End || (Gaps == 0 && !(Faults?.Probes[Goal.PackLost] > 0)) || lsn >= audit.Window?.From)
            {
                return $"the archive does not give back {lsn:X}: {e.Message}";
            }
            catch (ArchiveException)
            {
                // In a gap.
            }
        }

        return null;
    }
}

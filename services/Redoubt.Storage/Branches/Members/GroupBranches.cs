using System.Collections.Concurrent;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Segments.Ledger;

namespace Redoubt.Storage.Branches.Members;

/// <summary>Tracks this disk's membership and state in the branches of one protection group. Thread-safe; it calls no peer.</summary>
/// <remarks>Locks are taken in this order: its own, the root ledger's, a branch ledger's.</remarks>
internal sealed class GroupBranches
{
    private static readonly BranchState Unopened = new() { Sound = true };
    private readonly SegmentContext _context;
    private readonly BranchCatalog _catalog;

    /// <summary>Held while a branch opens or closes, and while the folder of a closed one is judged.</summary>
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, SegmentLedger> _open = [];
    private readonly ConcurrentDictionary<string, BranchState> _closed = [];

    /// <summary>The set of closed branches that have something to get from a peer. The values are unused.</summary>
    private readonly ConcurrentDictionary<string, bool> _behind = [];

    public GroupBranches(SegmentContext context, SegmentLedger root, BranchCatalog catalog)
    {
        (_context, Root, _catalog) = (context, root, catalog);
        root.Members.SeatChanged += () =>
        {
            // In a fixed order, so that a simulation's seed is one history.
            foreach (var (_, ledger) in _open.OrderBy(o => o.Key, StringComparer.Ordinal))
            {
                ledger.Members.FollowRoot();
            }
        };
    }

    public SegmentLedger Root { get; }

    public BranchVoice VoiceIn(string volume, ulong made) => BranchVoice.Of(Root.Members.Seat, StandingIn(volume), made);

    public BranchVoice VoiceIn(BranchEntry entry) => VoiceIn(entry.Volume, entry.Generation);

    /// <summary>A branch's state on this disk. It is not <c>Sound</c> if the state is unknown.</summary>
    public BranchState StateOf(string volume) =>
        KnownStateOf(volume) ?? (StandingIn(volume).Folder is null ? Unopened : new BranchState { Volume = volume });

    /// <summary>Returns a branch's state, or null if this disk has never opened the branch, or not since a crash.</summary>
    public BranchState? KnownStateOf(string volume) => _open.GetValueOrDefault(volume)?.Status.Summary()
        ?? (StandingIn(volume).Folder is null ? null : _closed.GetValueOrDefault(volume));

    /// <summary>Keeps branches from opening and closing. In the middle of that, a branch looks as it does after a crash.</summary>
    public Lock.Scope Freeze() => _gate.EnterScope();

    public bool HasWriter(string volume) => _open.GetValueOrDefault(volume)?.Appends.HasWriter == true;

    /// <summary>True unless the parent of a branch lacks page versions at its pin on this disk.</summary>
    public bool HasPinOf(BranchEntry entry) => entry.Parent == _context.Options.Volume
        ? Root.Pins.KeepsVersionsOf(entry.Volume, entry.PinnedAt)
        : _open.GetValueOrDefault(entry.Parent)?.Pins.KeepsVersionsOf(entry.Volume, entry.PinnedAt)
            ?? !StateOf(entry.Parent).LackingPins.Contains(entry.Volume);

    /// <summary>True when this disk votes in a branch, and has nothing to repair there.</summary>
    public bool IsComplete(BranchEntry entry) => VoiceIn(entry).Votes && StateOf(entry.Volume) is { Sound: true } state
        && Partitions.AllBut(state.AbsentPartitions).Covers(Root.Shards.Assigned) && (entry.IsTemporary || HasPinOf(entry));

    /// <summary>True when a closed branch has to be opened: to join, to catch up, to be repaired, or after a crash.</summary>
    public bool IsWanted(BranchEntry entry) => !_open.ContainsKey(entry.Volume) && Root.Members.Seat is { Votes: true, Quarantine: "" }
        && (_behind.ContainsKey(entry.Volume) || StateOf(entry.Volume) is not { Sound: true, LackingPins.Count: 0 }
            || HasOtherPartitions(entry.Volume));

    /// <summary>Registers an opened branch before it votes. A first opening is durable when this returns.</summary>
    /// <param name="folderId">From the segment file. If it differs from the recorded id, the folder was lost and created again.</param>
    /// <exception cref="SegmentNotReadyException">The branch is gone, and its standing may have been removed already.</exception>
    public void Enter(string volume, SegmentLedger ledger, string folderId)
    {
        using var scope = _gate.EnterScope();
        if (_catalog.IsGone(volume))
        {
            throw new SegmentNotReadyException(NotReadyReason.Joining, $"branch {volume} has been deleted");
        }

        _closed.TryRemove(volume, out _);
        BranchStates.Remove(_context.Disk, FolderOf(volume));
        if (StandingIn(volume).Folder != folderId)
        {
            Root.Members.ChangeStandings(standings =>
            {
                var standing = StandingIn(volume);
                standings[volume] = (standing.Folder is null ? standing : Lose(volume)) with { Folder = folderId };
                return true;
            });
        }

        _open[volume] = ledger;
        ledger.Members.FollowRoot();
        if (_behind.TryRemove(volume, out _))
        {
            Alert(ledger, lacksLog: true);
        }
    }

    /// <summary>Unregisters a branch whose ledger takes no more WAL, and keeps its state while it is closed.</summary>
    public void Leave(string volume, SegmentLedger ledger)
    {
        using var scope = _gate.EnterScope();
        if (_open.GetValueOrDefault(volume) != ledger)
        {
            return;
        }

        try
        {
            var state = _closed[volume] = ledger.Status.Summary();
            if (ledger.Shared.IsFolderGone)
            {
                // An older copy of the folder has the same id, and has forgotten what this one promised.
                RecordLoss(volume);
                return;
            }

            ledger.Appends.KeepVdl();
            BranchStates.Write(_context.Disk, FolderOf(volume), state);
        }
        catch (IOException e)
        {
            _context.BackgroundFailed(e.Message);
        }
        finally
        {
            _open.TryRemove(volume, out _);
        }
    }

    /// <summary>Records durably that this disk has all that a blocking set of members held under a generation.</summary>
    public void Join(IReadOnlyCollection<string> volumes, ulong generation)
    {
        Root.Members.ChangeStandings(standings =>
        {
            var news = volumes.Where(v => StandingIn(v).JoinedUnder < generation).ToList();
            news.ForEach(v => standings[v] = StandingIn(v) with { JoinedUnder = generation });
            return news.Count > 0;
        });
        foreach (string volume in volumes)
        {
            _open.GetValueOrDefault(volume)?.Members.FollowRoot();
        }
    }

    /// <summary>A peer has something for a branch. An open one asks at once, and a closed one becomes wanted.</summary>
    /// <param name="lacksLog">False: only pins differ.</param>
    public void MarkBehind(string volume, bool lacksLog)
    {
        if (_open.TryGetValue(volume, out var ledger))
        {
            Alert(ledger, lacksLog);
        }
        else
        {
            _behind[volume] = true;
        }
    }

    /// <summary>Reads the states of closed branches, records lost folders, and forgets branches that are gone with their folders.</summary>
    public void LookAtFolders()
    {
        foreach (string volume in Root.Members.Standings?.Keys ?? [])
        {
            using var scope = _gate.EnterScope();
            if (!_open.ContainsKey(volume))
            {
                LookAtFolder(volume);
            }
        }

        using (_gate.EnterScope())
        {
            var gone = Root.Members.Standings?.Keys.Where(IsRemoved).ToList() ?? [];
            if (gone.Count > 0)
            {
                Root.Members.ChangeStandings(standings =>
                {
                    int before = standings.Count;
                    gone.ForEach(volume => standings.Remove(volume));
                    return standings.Count < before;
                });
            }

            foreach (string volume in _closed.Keys.Concat(_behind.Keys).Where(_catalog.IsGone))
            {
                _closed.TryRemove(volume, out _);
                _behind.TryRemove(volume, out _);
            }
        }
    }

    /// <summary>Finds closed branches that have lost files, and returns true if there is one. It needs a real disk.</summary>
    public bool CheckClosed()
    {
        bool hasFound = false;
        foreach (var (volume, _) in _closed)
        {
            using var scope = _gate.EnterScope();
            if (_closed.GetValueOrDefault(volume) is not { Sound: true } state || _catalog.IsGone(volume))
            {
                continue;
            }

            string folder = FolderOf(volume);
            if (FileIdentity.IsMissing(Path.Combine(folder, SegmentFile.FileName)))
            {
                RecordLoss(volume);
                hasFound = true;
            }
            else if (FileCheck.IsIncomplete(folder, hasWal: state.Scl > state.LogStart))
            {
                // As after a crash, it is opened to find out what it needs.
                _closed[volume] = new BranchState(state) { Sound = false };
                hasFound = true;
            }
        }

        return hasFound;
    }

    public BranchStatesReply Answer(BranchStatesRequest request)
    {
        // The vote is read first. A branch that is still unopened after that can never vote under an older generation than the vote's.
        var reply = new BranchStatesReply { Vote = Root.Members.IsQuarantined ? null : Root.Members.Vote };
        if (reply.Vote is null)
        {
            return reply;
        }

        var unjoined = request.Unjoined.ToHashSet();
        var seat = Root.Members.Seat;
        foreach (var entry in _catalog.Entries)
        {
            var standing = StandingIn(entry.Volume);
            if (!BranchVoice.Of(seat, standing, entry.Generation).Votes)
            {
                continue;
            }

            if (standing.Folder is not null)
            {
                reply.Opened.Add(StateOf(entry.Volume));
            }
            else if (unjoined.Contains(entry.Volume))
            {
                reply.Untouched.Add(entry.Volume);
            }
        }

        return reply;
    }

    private static void Alert(SegmentLedger ledger, bool lacksLog)
    {
        // With a writer, every copy is often briefly behind, and polls its peers anyway.
        if (lacksLog && !ledger.Appends.HasWriter)
        {
            ledger.Status.Lags = true;
            ledger.PeersWanted.Set();
        }

        ledger.PinsWanted.Set();
    }

    /// <summary>A branch follows once the root has what is assigned. One that has never been opened takes the root's partitions.</summary>
    private bool HasOtherPartitions(string volume)
    {
        if (StandingIn(volume).Folder is null)
        {
            return false;
        }

        var root = Root.Shards.Pages.Held;
        if (!root.Covers(Root.Shards.Assigned))
        {
            return false;
        }

        var held = Partitions.AllBut(StateOf(volume).AbsentPartitions);
        return !held.Covers(Root.Shards.Assigned) || !root.Covers(held);
    }

    private void LookAtFolder(string volume)
    {
        if (StandingIn(volume).Folder is null || _catalog.IsGone(volume))
        {
            return;
        }

        string folder = FolderOf(volume);
        if (!_context.Disk.FileExists(Path.Combine(folder, SegmentFile.FileName)))
        {
            RecordLoss(volume);
        }
        else if (!_closed.ContainsKey(volume) && BranchStates.Read(_context.Disk, folder)
            is ({ ListsPins: true } or { PinsLost: 0 }) and var state)
        {
            _closed[volume] = state;
        }
    }

    private void RecordLoss(string volume)
    {
        _closed.TryRemove(volume, out _);
        Root.Members.ChangeStandings(standings =>
        {
            standings[volume] = Lose(volume);
            return true;
        });
    }

    private BranchStanding Lose(string volume)
    {
        _context.Logger.BranchFolderLost(_context.Group, volume);
        return StandingIn(volume).Lost(Root.Members.Seat);
    }

    private bool IsRemoved(string volume) =>
        _catalog.IsGone(volume) && !_open.ContainsKey(volume) && !_context.Disk.FolderExists(FolderOf(volume));

    private BranchStanding StandingIn(string volume) => Root.Members.Standings?.GetValueOrDefault(volume) ?? BranchStanding.None;

    private string FolderOf(string volume) => Path.Combine(_context.Options.DataDir, "volumes", volume, $"group-{_context.Group}");
}

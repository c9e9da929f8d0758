using Redoubt.Protocol;

namespace Redoubt.Storage.Snapshots;

/// <summary>Computes one change of a segment's pins, by merging its own list with what another copy reports.</summary>
internal sealed class PinMerge(PinIndex before, ulong horizon, long nowUnixMs)
{
    private static readonly TimeSpan SnapshotIsKept = TimeSpan.FromDays(1);

    /// <summary>Also a disk that has joined since must know of it, when a copy that was away returns with the branch's folder.</summary>
    private static readonly TimeSpan BranchIsKept = TimeSpan.FromDays(90);

    private readonly OrderedDictionary<string, SnapshotPin> _changed = [];

    /// <summary>The snapshots that this change deletes.</summary>
    public List<SnapshotPin> Deleted { get; } = [];

    /// <summary>True for a tombstone so old that it is no news, and is forgotten once no copy has the pin in force.</summary>
    public static bool IsStale(SnapshotPin pin, long nowUnixMs) =>
        IsOlder(pin, pin.IsOfBranch() ? BranchIsKept : SnapshotIsKept, nowUnixMs) || IsStaleTemporary(pin, nowUnixMs);

    /// <summary>A temporary branch that a returning copy brings back has expired and goes again, so a day is enough for it.</summary>
    public static bool IsStaleTemporary(SnapshotPin pin, long nowUnixMs) =>
        IsOlder(pin, SnapshotIsKept, nowUnixMs) && pin.Name == SnapshotPin.BranchPrefix + TemporaryBranch.NameOf(pin.Id);

    /// <summary>Adds a pin that this copy takes itself. A branch's entry is merged with what is known of it already.</summary>
    public void Take(SnapshotPin pin) =>
        _changed[pin.Id] = Find(pin.Id)?.Branch is { } known && pin.Branch is { } branch
            ? pin with { Branch = branch.Join(known) with { IsAbandoned = branch.IsAbandoned || known.IsAbandoned } }
            : pin;

    /// <summary>Merges a pin that another copy reports.</summary>
    public void Learn(SnapshotPin theirs)
    {
        var mine = Find(theirs.Id);
        if (theirs.IsOfBranch() && theirs.Branch is null)
        {
            // From a program without branches. Its pin keeps versions until the data comes; its deletion is not believed.
            if (mine is null && theirs.IsInForce())
            {
                _changed[theirs.Id] = Learned(theirs);
            }
        }
        else if (mine is null || (mine.IsOfBranch() && mine.Branch is null))
        {
            if (mine is not null || !IsStale(theirs, nowUnixMs))
            {
                _changed[theirs.Id] = Learned(theirs);
            }
        }
        else if (Join(mine, theirs) is var joined && joined != mine)
        {
            _changed[mine.Id] = joined;
            if (!mine.IsOfBranch())
            {
                Deleted.Add(mine);
            }
        }
    }

    /// <summary>Releases up to 0.2.0 could store the pin of a rehearsal. It has no name, so nobody else can delete it.</summary>
    public void DeleteRehearsal()
    {
        if (Find(SnapshotPin.RehearsalId) is { } pin && pin.IsInForce())
        {
            _changed[pin.Id] = pin.Deleted(nowUnixMs);
            Deleted.Add(pin);
        }
    }

    /// <summary>Returns the list after the change, or null if nothing has changed.</summary>
    public List<SnapshotPin>? Finish()
    {
        if (_changed.Count == 0)
        {
            return null;
        }

        List<SnapshotPin> pins = [.. before.All.Select(p => Find(p.Id)!), .. _changed.Values.Where(p => before.Find(p.Id) is null)];
        HideSuperseded(pins, [.. _changed.Values.Where(p => p.Branch is { IsEntry: true }).Select(p => p.Name)]);
        return pins;
    }

    /// <summary>A confirmed branch hides the earlier ones of its name: they were reset, deleted, or never acknowledged.</summary>
    /// <remarks>One copy's word is enough, because an entry is confirmed only after a write quorum has voted to keep it.</remarks>
    private static void HideSuperseded(List<SnapshotPin> pins, HashSet<string> names)
    {
        var newest = new Dictionary<string, SnapshotPin>();
        foreach (var pin in pins.Where(p => p.Branch is { Stage: BranchStage.Confirmed } && names.Contains(p.Name)))
        {
            newest[pin.Name] = newest.GetValueOrDefault(pin.Name) is { } other && BranchVotes.Outranks(other, pin) ? other : pin;
        }

        for (int i = 0; i < pins.Count && newest.Count > 0; i++)
        {
            if (pins[i].Branch is { IsEntry: true, IsHidden: false } branch
                && newest.GetValueOrDefault(pins[i].Name) is { } winner && BranchVotes.Outranks(winner, pins[i]))
            {
                pins[i] = pins[i] with { Branch = branch with { IsHidden = true } };
            }
        }
    }

    private static bool IsOlder(SnapshotPin pin, TimeSpan age, long nowUnixMs) =>
        !pin.IsInForce() && nowUnixMs - pin.DeletedUnixMs >= (long)age.TotalMilliseconds;

    private SnapshotPin? Find(string id) => _changed.TryGetValue(id, out var pin) ? pin : before.Find(id);

    /// <summary>The horizon has not passed it, or another pin has kept its versions; else this copy cannot serve it and says so.</summary>
    private SnapshotPin Learned(SnapshotPin pin) => pin with
    {
        IsHeld = pin.IsInForce() && (pin.At >= horizon || before.HeldAt(pin.At) is not null),
        Branch = pin.Branch is { IsAbandoned: true } branch ? branch with { IsAbandoned = false } : pin.Branch,
    };

    private SnapshotPin Join(SnapshotPin mine, SnapshotPin theirs)
    {
        if (mine.Branch is not { } known || theirs.Branch is not { } reported)
        {
            return mine.IsInForce() && !theirs.IsInForce() && !mine.IsOfBranch() ? mine.Deleted(theirs.DeletedUnixMs) : mine;
        }

        if (!mine.IsInForce() || !theirs.IsInForce())
        {
            // The tombstone's age counts from now, however long this copy was away, because the tombstone makes it remove the folder.
            var deleted = mine.IsInForce() ? mine.Deleted(Math.Max(theirs.DeletedUnixMs, nowUnixMs)) : mine;
            return reported.Stage > known.Stage ? deleted with { Name = theirs.Name, Branch = reported.Tombstone() } : deleted;
        }

        if (known.IsSameProposal(reported))
        {
            return mine with { Branch = known.Join(reported) };
        }

        // A copy votes for one proposal of a volume id, so at most one is ever chosen. Hiding is of the volume id.
        var kept = reported.Stage > known.Stage ? Learned(theirs) : mine;
        return kept with
        {
            Branch = kept.Branch! with
            {
                IsHidden = known.IsHidden || reported.IsHidden,
                IsAbandoned = known.IsAbandoned,
                Ballot = known.Ballot.Join(reported.Ballot),
            },
        };
    }
}

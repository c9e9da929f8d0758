using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;

namespace Redoubt.Storage.Segments;

/// <content>Which disk holds which copy's place (docs/decisions/0042).</content>
internal sealed partial class SegmentLedger
{
    private readonly Dictionary<PlaceHolder, string> _addresses = [];  // as heard in this life
    private ulong _membership = 1;
    private bool _isGroupEmpty;  // the peers held no log when they were asked last: a join target of 0 cannot say that

    /// <summary>This copy's place as it was given last; null: never.</summary>
    public PlaceHolder? MyPlace => MemberOf(_context.Options.Index);

    /// <summary>How often this process has learned something new of members.</summary>
    public ulong MembershipLearned => Locked(() => _membership);

    /// <summary>False when another disk holds this copy's place.</summary>
    public bool HoldsPlace => Locked(() => HoldsPlaceLocked);

    private string MyAddress => Membership.AddressOf(_context.Options.Segments[_context.Options.Index]);

    private bool HoldsPlaceLocked => MyPlace is not { } mine || mine.Id == _file.PlaceId;

    /// <summary>True when what a process says of its place is not out of date.</summary>
    public bool IsMember(int copy, SegmentState state) =>
        Membership.IsCurrent(state.HolderOf(copy), MemberOf(copy) is { } known ? new Member { Epoch = known.Epoch, Id = known.Id } : null);

    /// <summary>True when this disk has all that a member must have; a successor then still needs the place.</summary>
    public bool HasCopied => Locked(() => _file.Joined || HasReachedTarget || _isGroupEmpty);

    /// <summary>A successor, and a disk that has asked for its copy's place, join only once they hold it: until then another process may count for that copy.</summary>
    private bool MayJoin => (_file.PlaceId.Length == 0 && !_context.Options.IsSuccessor) || MyPlace?.Id == _file.PlaceId;

    private bool HasReachedTarget => _file.JoinTarget != 0 && _core.Chain.Scl >= _file.JoinTarget && _file.PinsLearned;

    /// <summary>True while this disk is new and does not hold its copy's place: the one before may have acknowledged log that is still on its way to others.</summary>
    public bool IsNewcomer => Locked(() => !_file.Joined && (MyPlace is null || !HoldsPlaceLocked));

    /// <summary>So many others, of those that answer, have to know that this disk holds the place before it counts: all later quorums must have one of them when the
    /// process before may still answer.</summary>
    public int MustKnow => Locked(() => _file.TookOver ? _context.Options.Shape.WriteQuorum : _context.Options.Shape.Copies - _context.Options.Shape.WriteQuorum + 1);

    /// <summary>This disk as the newest holder of its copy's place. It has the id durably before anybody hears of it.</summary>
    /// <param name="takesOver">The process before may live still.</param>
    public Member Candidate(bool takesOver)
    {
        using var change = _changes.EnterScope();
        lock (_gate)
        {
            if (MyPlace is { } mine && mine.Id == _file.PlaceId)
            {
                return ToMessage(mine);
            }

            string id = takesOver || _file.PlaceId.Length == 0 ? NewPlaceId() : _file.PlaceId;
            if (id != _file.PlaceId)
            {
                Persist(_file with { PlaceId = id, TookOver = takesOver });
            }

            return new Member
            {
                Copy = (uint)_context.Options.Index, Epoch = 1 + _file.Members.Select(m => m.Epoch).DefaultIfEmpty().Max(), Id = id, Address = MyAddress,
            };
        }
    }

    /// <summary>Learns of newer holders, durably, before anything is acknowledged after that. Who gets this copy's place has to join once more: what was
    /// acknowledged together with the one before may be missing here.</summary>
    public void Learn(IReadOnlyCollection<Member> members)
    {
        if (members.Count == 0)
        {
            return;
        }

        using var change = _changes.EnterScope();
        lock (_gate)
        {
            foreach (var member in members.Where(m => m.Address.Length > 0))
            {
                _addresses[PlaceHolder.Of(member)] = member.Address;
            }

            Member[] newer = [.. members.Where(m => m.Copy < _context.Options.Shape.Copies && (MemberOf((int)m.Copy) is not { } known || m.IsNewer(ToMessage(known))))];
            if (newer.Length == 0)
            {
                return;
            }

            var next = _file with { Members = [.. _file.Members.Where(m => newer.All(n => n.Copy != m.Copy)), .. newer.Select(PlaceHolder.Of)] };
            if (newer.Any(m => m.Copy == _context.Options.Index && m.Id == _file.PlaceId))
            {
                next = next with { Joined = false, JoinTarget = 0, PinsLearned = false };
            }

            Persist(next);
            _membership++;
            foreach (var member in newer)
            {
                _context.Logger.MemberLearned(_context.Group, (int)member.Copy, member.Id, member.Address, member.Epoch);
            }

            if (!HoldsPlaceLocked)
            {
                _writers.ForEach(w => w.Fail(new SegmentNotReadyException(NotReadyReason.Joining, OutOfService!)));
            }

            WakeWriters();
        }

        PeersWanted.Set();
        PinsWanted.Set();
    }

    private string NewPlaceId()
    {
        Span<byte> id = stackalloc byte[16];
        _context.Random.NextBytes(id);
        return Convert.ToHexStringLower(id);
    }

    private PlaceHolder? MemberOf(int copy) => Volatile.Read(ref _file).Members.Find(m => m.Copy == copy);

    private Member ToMessage(PlaceHolder holder) => new()
    {
        Copy = (uint)holder.Copy, Epoch = holder.Epoch, Id = holder.Id,
        Address = holder.Copy == _context.Options.Index && holder.Id == _file.PlaceId ? MyAddress : _addresses.GetValueOrDefault(holder, ""),
    };
}

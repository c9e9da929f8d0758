using System.Collections.Concurrent;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Pacing;

namespace Redoubt.Storage.Peers;

/// <summary>All other copies of a volume.</summary>
internal sealed class PeerSet : IDisposable
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1.5);
    private readonly List<Peer> _peers;
    private readonly string _volume;
    private readonly ConcurrentDictionary<(int Copy, int Group), ulong> _known = [];
    private readonly ConcurrentDictionary<int, SegmentState> _reports = [];

    public PeerSet(VolumeOptions options, DrillState drills, WorkBudget? budget = null)
    {
        _volume = options.Volume;
        _peers = [.. options.Tenant.Segments.Select((uri, index) => (uri, index)).Where(s => s.index != options.Index)
            .Select(s => new Peer(s.index, s.uri, options.Tenant.Tls, drills, budget))];
    }

    public PeerSet(string volume, IEnumerable<Peer> peers)
    {
        _volume = volume;
        _peers = [.. peers];
    }

    /// <summary>Raised with each state that a peer reports, outside all locks.</summary>
    public event Action<SegmentState>? Heard;

    public IReadOnlyList<Peer> All => _peers;

    /// <summary>False: the channels are another set's.</summary>
    private bool OwnsPeers { get; init; } = true;

    /// <summary>The same processes as copies of a branch. They share this set's channels, which outlive the result.</summary>
    public PeerSet For(string volume) => new(volume, _peers) { OwnsPeers = false };

    /// <summary>The id under which peers know a group.</summary>
    public SegmentId Id(int group) => new() { Volume = _volume, Group = (uint)group };

    /// <inheritdoc cref="Peer.Follow"/>
    public void Follow(VolumeConfiguration? configuration) => _peers.ForEach(p => p.Follow(configuration));

    /// <summary>What all copies that answer soon say about a group.</summary>
    public async Task<List<(Peer Peer, SegmentState State)>> StatesAsync(int group, CancellationToken cancellation)
    {
        var calls = _peers.Select(p => StateAsync(p, group, cancellation)).ToArray();
        var answers = await Task.WhenAll(calls).ConfigureAwait(false);
        return [.. _peers.Zip(answers).Where(a => a.Second is not null).Select(a => (a.First, a.Second!))];
    }

    /// <summary>What one copy says; null when it does not answer, or its WAL may be of a history that a restore has ended.</summary>
    public async Task<SegmentState?> StateAsync(Peer peer, int group, CancellationToken cancellation)
    {
        try
        {
            var state = await peer.Client.GetStateAsync(Id(group), deadline: DateTime.UtcNow + CallTimeout, cancellationToken: cancellation)
                .ConfigureAwait(false);
            if (state.Epoch > 0 && (state.Membership < peer.Restored || state.Abandoned))
            {
                _reports.TryRemove(peer.Index, out _);
                return null;
            }

            if (state.Copy != peer.Index)
            {
                // A pool's node keeps its address for the next copy that it gets, which must not count twice.
                _reports.TryRemove(peer.Index, out _);
                Follow(state.Configuration);
                peer.Reconnect();
                return null;
            }

            _known[(peer.Index, group)] = state.Scl;
            _reports[peer.Index] = state;
            Follow(state.Configuration);
            Heard?.Invoke(state);
            return state;
        }
        catch (RpcException)
        {
            _reports.TryRemove(peer.Index, out _);
            peer.Failed();
            return null;
        }
    }

    /// <summary>The lowest SCL among the other copies as they last said; 0 while one of them has not, the highest number when there are no others.</summary>
    public ulong KnownScl(int group) => _peers.Count == 0 ? ulong.MaxValue : _peers.Min(p => _known.GetValueOrDefault((p.Index, group)));

    /// <summary>Of a volume with one group: what a copy said when it was last asked; null: it did not answer.</summary>
    public SegmentState? LastReport(int copy) => _reports.GetValueOrDefault(copy);

    /// <summary>The other copies that should hold some partitions.</summary>
    public IEnumerable<Peer> AssignedAll(VolumeConfiguration? configuration, Partitions partitions) =>
        _peers.Where(p => configuration.AssignedTo(p.Index).Covers(partitions));

    public void Dispose()
    {
        if (OwnsPeers)
        {
            _peers.ForEach(p => p.Dispose());
        }
    }
}

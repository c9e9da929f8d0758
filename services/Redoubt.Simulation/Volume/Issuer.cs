using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Simulation.Machine;
using Redoubt.Storage;

namespace Redoubt.Simulation.Volume;

/// <summary>Stands in for the operator or supervisor: it runs the production issuer of configurations, with its record in memory.</summary>
internal sealed class Issuer(
    VolumeShape shape, SimulatedTime time, SimulatedNetwork network, Random random, StorageNodes processes, Truth truth,
    Action<string>? trace) : IConfigurationStore
{
    /// <summary>The issuer's number on the network.</summary>
    public const int Number = 91;

    private readonly Dictionary<int, StorageNode> _leaving = [];
    private VolumeConfiguration? _record;
    private IssuerRound? _round;
    private int _changes;       // of what it is to bring about
    private int _roundSaw = -1;

    /// <summary>The newest configuration that was issued, whether the record has it or is lost.</summary>
    public VolumeConfiguration? Newest { get; private set; }

    /// <summary>The progress of each disk that the record has noted; null without a record.</summary>
    public IReadOnlyList<Sighting>? Seen => _record?.Seen;

    /// <summary>The page layout that the user wants.</summary>
    public PageLayout? Layout { get; set => (field, _changes) = (value, _changes + 1); }

    /// <summary>While this is set, no round begins.</summary>
    public bool IsPaused { get; set; }

    /// <summary>Every process is a member, as of a round that began after the last start of any.</summary>
    public bool IsSettled => _round is { IsSettled: true } && _roundSaw == Changes;

    private int Changes => _changes + processes.All.Sum(node => node.Life);

    /// <summary>True when the newest configuration has the process's disk among its members.</summary>
    public bool Names(StorageNode node) => Newest?.Members[node.Index].Disks.SequenceEqual(node.DiskIds) == true;

    /// <summary>True when the disk of a copy's other process may go.</summary>
    public bool HasMadeMember(int copy) => _roundSaw == Changes && _round!.Members[copy];

    /// <summary>Asks for another round, because storage reports something that the issuer has to look at.</summary>
    public void Resume() => _changes += IsSettled ? 1 : 0;

    /// <summary>Says which process of a copy runs beside the wanted one; null: none.</summary>
    public void SetLeaving(int copy, StorageNode? node)
    {
        _changes++;
        _leaving.Remove(copy);
        if (node is not null)
        {
            _leaving[copy] = node;
        }
    }

    /// <summary>Somebody deletes the record. Only while all copies have it: the other case needs a call in flight as well.</summary>
    public void LoseRecord() => _record = IsSettled ? null : _record;

    /// <summary>Deletes the record while all disks are put back, so that generations continue from the one on the disks.</summary>
    public void Forget(VolumeConfiguration? newestOnDisks) => (_record, Newest) = (null, newestOnDisks);

    /// <summary>Issues for as long as the schedule runs.</summary>
    /// <param name="wanted">The process that is to hold a copy.</param>
    public async Task RunAsync(Func<int, StorageNode> wanted, Action<string> violated)
    {
        var issuer = new ConfigurationIssuer("volume", shape, this);
        try
        {
            while (true)
            {
                if (!IsPaused && (!IsSettled || _record is null))
                {
                    int changes = Changes;
                    List<StorageTarget> targets =
                    [
                        .. Enumerable.Range(0, shape.Copies).Select(copy => TargetOf(wanted(copy))),
                        .. _leaving.Values.Select(node => TargetOf(node) with { IsLeaving = true }),
                    ];
                    issuer.Layout = Layout;
                    _round = await issuer.StepAsync(targets, mayCreate: truth.Opened == 0, CancellationToken.None).ConfigureAwait(false);
                    _roundSaw = changes;
                }

                await Pause.ForAsync(TimeSpan.FromMilliseconds(random.Next(10, 200)), time, CancellationToken.None).ConfigureAwait(false);
            }
        }
        catch (Exception e)
        {
            violated($"the issuer failed: {e}");
        }
    }

    Task<VolumeConfiguration?> IConfigurationStore.ReadAsync(CancellationToken cancellation) => Task.FromResult(_record);

    Task<bool> IConfigurationStore.TryReplaceAsync(ulong generation, VolumeConfiguration configuration, CancellationToken cancellation)
    {
        if ((_record?.Generation ?? 0) != generation)
        {
            return Task.FromResult(false);
        }

        var record = configuration;
        configuration = record.WithSightings([]);
        if (!configuration.IsNewerThan(Newest) && !configuration.Equals(Newest))
        {
            throw new SimulationException($"{configuration.Describe()} is issued after {Newest!.Describe()}");
        }

        if (configuration.Generation == generation)
        {
            _record = record;
            return Task.FromResult(true);
        }

        if (configuration.Restored == configuration.Generation && processes.All.Count(node => node.WasPutBack) < shape.WriteQuorum)
        {
            throw new SimulationException($"{configuration.Describe()}, but most disks were never put back");
        }

        var probes = processes.Probes;
        probes.Reach(Goal.VolumeRestored, configuration.Restored == configuration.Generation);
        bool endsJoint = _record is { Next.Count: > 0 }, isKept = _record?.Members.Equals(configuration.Members) == true;
        probes.Reach(Goal.RecordRebuilt, _record is null && Newest is not null);
        probes.Reach(Goal.ChangeGivenUp, endsJoint && isKept);
        probes.Reach(_leaving.Count > 0 ? Goal.CopyMoved : Goal.DiskReplaced, endsJoint && !isKept);
        Newest = configuration;
        _record = record;
        trace?.Invoke($"{time.Now.TotalSeconds:00.0000} issuer: {configuration.Describe()}");
        probes.Pass(Goal.FaultAfterIssue, Number);
        return Task.FromResult(true);
    }

    private StorageTarget TargetOf(StorageNode node) =>
        new(node.Index, new SegmentService.SegmentServiceClient(new SimulatedInvoker((method, request, deadline, cancellation) =>
            network.Call(Number, node.Number, () => node.Answer(method, request), deadline, cancellation))))
        { Address = node.Address };
}

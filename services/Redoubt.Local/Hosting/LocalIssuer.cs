using System.Diagnostics;
using System.Threading.Channels;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;

namespace Redoubt.Local.Hosting;

/// <summary>
/// Issues a local cluster's storage configurations (docs/decisions/0115). It polls storage from the start of a process until every running
/// one is a member, and seldom after that.
/// </summary>
/// <param name="storage">The storage process of each copy, and one that is to replace one of them.</param>
/// <param name="log">Gets each configuration, and failures.</param>
internal sealed class LocalIssuer(
    ClusterSpec spec, ClusterPaths paths, StorageClient client,
    Func<(IReadOnlyList<ManagedProcess> Copies, ManagedProcess? Successor)> storage, LogFile log)
{
    private static readonly TimeSpan SlowPoll = TimeSpan.FromMilliseconds(500);

    /// <summary>For so long after a start or a new configuration, every tick is a round.</summary>
    private static readonly TimeSpan FastFor = TimeSpan.FromSeconds(3);

    /// <summary>A copy may find out at any time that it has lost a branch's folder, or that its disk was put back.</summary>
    private static readonly TimeSpan SettledPoll = TimeSpan.FromSeconds(30);

    /// <summary>A copy that is down does not see how far the others come, so the record has to (docs/decisions/0155).</summary>
    private static readonly TimeSpan DegradedPoll = TimeSpan.FromSeconds(1);

    private readonly Stopwatch _sinceChange = new();
    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(1);
    private TaskCompletionSource<List<ManagedProcess>>? _wanted;
    private ulong _generation;

    /// <summary>Between two rounds while a volume starts.</summary>
    public TimeSpan Tick { get; init; } = TimeSpan.FromMilliseconds(40);

    /// <summary>Which copies shall hold which pages. Call <see cref="Resume"/> after a change.</summary>
    public PageLayout Layout { get; set; } = spec.Layout;

    /// <summary>A process has been started, stopped or cut off. Once all are members, the issuer only polls until then.</summary>
    public void Resume() => _changes.Writer.TryWrite(true);

    /// <summary>Runs a round, and tells whether the process is a member then. Other disks of its copy may be erased if so.</summary>
    public async Task<bool> IsMemberAsync(ManagedProcess process, CancellationToken cancellation)
    {
        var mine = new TaskCompletionSource<List<ManagedProcess>>(TaskCreationOptions.RunContinuationsAsynchronously);
        var round = Interlocked.CompareExchange(ref _wanted, mine, null) ?? mine;
        Resume();
        return (await round.Task.WaitAsync(cancellation)).Contains(process);
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        string volume = spec.Volume.ToString("D"), lastError = "";
        var issuer = new ConfigurationIssuer(
            volume, VolumeShape.ForCopies(spec.Copies, spec.Groups), new ConfigurationFile(paths.For(spec).Membership, volume))
        {
            Issued = configuration =>
            {
                _sinceChange.Restart();
                log.Note(configuration.Describe());
            },
        };
        var sinceRound = Stopwatch.StartNew();
        int?[] seen = [];
        bool isSettled = false;
        while (!cancellation.IsCancellationRequested)
        {
            var asked = Interlocked.Exchange(ref _wanted, null);
            var (copies, successor) = storage();
            int?[] pids = [.. copies.Select(p => p.Pid), successor?.Pid];
            if (!pids.SequenceEqual(seen))
            {
                seen = pids;
                isSettled = false;
                _sinceChange.Restart();
            }

            var poll = copies.Any(p => p.Pid is null) ? DegradedPoll : SettledPoll;
            isSettled &= sinceRound.Elapsed < poll;
            List<ManagedProcess> members = [];
            try
            {
                if (asked is not null || (!isSettled && (_sinceChange.Elapsed < FastFor || sinceRound.Elapsed > SlowPoll)))
                {
                    (members, isSettled) = await RoundAsync(issuer, copies, successor, cancellation);
                    sinceRound.Restart();
                }
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                break;
            }
            catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException or CliException)
            {
                sinceRound.Restart();
                if (e.Message != lastError)
                {
                    lastError = e.Message;
                    log.Note($"{paths.For(spec).Membership}: {e.Message}");
                }
            }

            asked?.SetResult(members);
            await Task.Delay(Tick, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (isSettled && _sinceChange.Elapsed > FastFor)
            {
                using var timeout = cancellation.WithTimeout(poll);
                await ((Task)_changes.Reader.ReadAsync(timeout.Token).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                isSettled = false;
                if (!timeout.IsCancellationRequested)
                {
                    _sinceChange.Restart();
                }
            }
        }
    }

    /// <summary>The tenant of a move that was interrupted may still run and vote, unlike a process.</summary>
    private bool HasOtherTenant(ManagedProcess holder) => VolumeFolders.OtherDisks(paths, paths.NameOf(holder.Is.Folder))
        .Any(disk => TenantClaims.IsIn(Path.Combine(disk, spec.VolumeFolder ?? "")));

    private async Task<(List<ManagedProcess> Members, bool IsSettled)> RoundAsync(
        ConfigurationIssuer issuer, IReadOnlyList<ManagedProcess> copies, ManagedProcess? successor, CancellationToken cancellation)
    {
        var endpoints = new List<CopyEndpoints>();
        var wanted = new List<ManagedProcess>();
        bool isStarting = false;
        foreach (var holder in copies)
        {
            var next = successor != holder && successor?.Is.Name == holder.Is.Name ? successor : null;
            var copy = new CopyEndpoints(await EndpointAsync(holder))
            {
                Successor = next is null ? null : await EndpointAsync(next),
                IsMoving = next is not null || HasOtherTenant(holder),
            };
            endpoints.Add(copy);
            wanted.Add(copy.Successor is null ? holder : next!);
        }

        issuer.Layout = Layout;
        var round = await new MembershipRound(issuer, client, TimeProvider.System) { AnnouncesEndpoints = spec.Router is null }
            .RunAsync(endpoints, mayCreate: !File.Exists(paths.For(spec).VolumeMarker), _generation, cancellation);
        _generation = round.Configuration?.Generation ?? 0;
        return ([.. wanted.Where((_, copy) => round.Members[copy])], round.IsSettled && !isStarting);

        // A refused connection costs a starting cluster far less here than in gRPC.
        async Task<string?> EndpointAsync(ManagedProcess process)
        {
            bool listens = await StatusReader.IsListeningAsync(process);
            isStarting |= !listens && process.Pid is not null;
            return listens ? process.Is.Endpoint : null;
        }
    }
}

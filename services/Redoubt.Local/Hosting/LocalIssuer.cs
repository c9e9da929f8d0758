using System.Diagnostics;
using System.Threading.Channels;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;

namespace Redoubt.Local.Hosting;

/// <summary>
/// Issues a local cluster's storage configurations (docs/decisions/0115). In each round it asks the copies for their state, and issues a
/// configuration if needed. Rounds are frequent from a process's start until all running processes are members ("settled").
/// </summary>
/// <param name="storage">The storage process of each copy, and one that is to replace one of them.</param>
/// <param name="log">Gets each configuration, and failures.</param>
internal sealed class LocalIssuer(
    ClusterSpec spec, ClusterPaths paths, StorageClient client,
    Func<(IReadOnlyList<ManagedProcess> Copies, ManagedProcess? Successor)> storage, LogFile log)
{
    private static readonly TimeSpan SlowPoll = TimeSpan.FromMilliseconds(500);

    /// <summary>For this long after a process starts or a configuration is issued, a round runs at every tick.</summary>
    private static readonly TimeSpan FastFor = TimeSpan.FromSeconds(3);

    /// <summary>Polling goes on when settled: a copy may find at any time that it has lost a branch or has an outdated disk.</summary>
    private static readonly TimeSpan SettledPoll = TimeSpan.FromSeconds(30);

    /// <summary>While a copy is down, the membership record must track the other copies' progress (docs/decisions/0155).</summary>
    private static readonly TimeSpan DegradedPoll = TimeSpan.FromSeconds(1);

    private readonly Stopwatch _sinceChange = new();
    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(1);
    private TaskCompletionSource<List<ManagedProcess>>? _wanted;
    private ulong _generation;

    /// <summary>The pause between two rounds while a volume starts.</summary>
    public TimeSpan Tick { get; init; } = TimeSpan.FromMilliseconds(40);

    /// <summary>Which copies shall hold which pages. Call <see cref="Resume"/> after a change.</summary>
    public PageLayout Layout { get; set; } = spec.Layout;

    /// <summary>Wakes a settled issuer. Call it when a process has been started, stopped or cut off.</summary>
    public void Resume() => _changes.Writer.TryWrite(true);

    /// <summary>Runs a round, and tells whether the process is a member afterwards. If so, its copy's other disks may be erased.</summary>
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

    /// <summary>Whether the copy has a claim on another disk. Unlike a process, the tenant of an interrupted move may still vote.</summary>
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

        // The port is probed first, because a refused connection delays a starting cluster far more in gRPC.
        async Task<string?> EndpointAsync(ManagedProcess process)
        {
            bool listens = await StatusReader.IsListeningAsync(process);
            isStarting |= !listens && process.Pid is not null;
            return listens ? process.Is.Endpoint : null;
        }
    }
}

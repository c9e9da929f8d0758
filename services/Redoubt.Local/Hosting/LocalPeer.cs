using System.Diagnostics;
using Redoubt.Control.Peers;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Processes;

namespace Redoubt.Local.Hosting;

/// <summary>
/// Gives the agents the peer cluster's archive and the orders to demote or promote, in a file, and records the role that they report. An
/// order stays in the file only while its request is being served, so it is never carried out unexpectedly later.
/// </summary>
internal sealed class LocalPeer(ClusterHost host)
{
    private static readonly TimeSpan UsualPoll = TimeSpan.FromSeconds(1), OrderPoll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan OrderTimeout = TimeSpan.FromMinutes(2), ProblemTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private LocalPeerSpec? _peer = host.Spec.Peer;
    private PeerSettings _orders = new();
    private Task? _watching;

    public bool IsPaired => _peer is not null || host.Spec.Term is not null;

    /// <summary>Completes after the cluster has been asked to stop.</summary>
    public Task Ended => _watching ?? Task.CompletedTask;

    private string Name => host.Spec.Name;

    /// <summary>Writes the agents' file. Call it before any compute starts, and whenever <c>up</c> has stored another peer.</summary>
    public void Apply()
    {
        lock (_gate)
        {
            _peer = host.Stored.Peer;
            WriteFile();
            _watching ??= IsPaired ? Task.Run(WatchAsync, CancellationToken.None) : null;
        }
    }

    /// <summary>Asks the primary, or a standby cluster's follower, for its report, and records its role.</summary>
    public async Task<ComputeReport?> ObserveAsync()
    {
        var report = IsPaired ? await host.Status.ProbeAsync(host.Primary) : null;
        Note(report?.Peer);
        return report;
    }

    /// <summary>Records a reported role, unless a later term is known. The cluster's files may be too old to know of a peer.</summary>
    public void Note(PeerStatus? reported)
    {
        lock (_gate)
        {
            if (reported is { Record: { } record } && !(host.Spec.Term?.Term > record.Term))
            {
                Record(record, isPrimary: reported.Role == PeerRoles.Primary);
            }
        }
    }

    /// <summary>Returns when the handover is archived.</summary>
    /// <exception cref="CliException">The cluster stays the primary, or the handover waits for the store.</exception>
    public async Task<string> DemoteAsync(bool isForced, Func<bool>? hasCallerLeft = null)
    {
        _ = _peer ?? throw CliException.Usage(
            $"{Name} has no peer", $"name its standby's archive with ./redoubt up {host.Options} --peer URL");
        await host.Changing.WaitAsync(host.Stopping);
        try
        {
            var before = (await AwaitAsync(report => report.Peer is not null, hasCallerLeft)).Peer!;
            if (before.Role != PeerRoles.Primary)
            {
                throw new CliException($"{Name} is not the primary: {before.Describe()}.");
            }

            string streams = string.Join(", ", host.StreamFolder.Names());
            var order = new DemoteOrder(before.Term, Guid.NewGuid().ToString("N"), isForced, streams.Length == 0 ? null : streams);
            Order(new PeerSettings { Demote = order });
            var after = (await AwaitAsync(report => report.Peer?.Answers(order.Term, order.Request) == true, hasCallerLeft)).Peer!;
            string answer = after.DescribeDemotion(Name, order.Term);
            return after.HasHandedOver(order.Term) ? answer : throw new CliException(answer);
        }
        finally
        {
            host.Changing.Release();
            Order(new PeerSettings());
        }
    }

    /// <summary>Begins a term without a handover. The caller holds the lock for changes.</summary>
    /// <exception cref="CliException">The archive cannot be read to its end, and that is not forced.</exception>
    public async Task<string> PromoteAsync(bool isForced)
    {
        long term = (await AwaitAsync(report => report.Peer?.Record is not null)).Peer!.Term;
        try
        {
            Order(new PeerSettings { Promote = term, PromotesNow = isForced });
            var clock = Stopwatch.StartNew();
            var after = await AwaitAsync(report => report is { Role: ProcessRoles.Primary, State: ProcessStates.Ready }
                || (!isForced && report.Follow?.Problem is not null && clock.Elapsed > ProblemTimeout));
            return after.Follow?.Problem is not { } problem
                ? $"{Name} is promoted in term {after.Peer?.Term}; its peer stops when it reads that, unless it has left the pair"
                : throw new CliException($"{Name} is not promoted: {problem}", "--force promotes it with what it has.");
        }
        finally
        {
            Order(new PeerSettings());
        }
    }

    private async Task<ComputeReport> AwaitAsync(Func<ComputeReport, bool> isDone, Func<bool>? hasCallerLeft = null)
    {
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(OrderPoll, host.Stopping))
        {
            var report = await ObserveAsync();
            if (report is not null && isDone(report))
            {
                return report;
            }

            if (clock.Elapsed > OrderTimeout || hasCallerLeft?.Invoke() == true)
            {
                throw new CliException(
                    $"{Name} has not finished its change ({report?.Peer?.Describe() ?? "it does not answer"}). "
                    + "A term that has begun stays",
                    $"see ./redoubt status {host.Options}");
            }
        }
    }

    private async Task WatchAsync()
    {
        while (!host.Stopping.IsCancellationRequested)
        {
            await Task.Delay(UsualPoll, host.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // A file that cannot be written now is tried again.
            await ((Task)ObserveAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void Record(TermRecord record, bool isPrimary)
    {
        var spec = host.Spec;
        var follows = isPrimary ? null : new FollowedArchive(_peer?.Url ?? "", Guid.Parse(record.PeerOf($"{spec.Volume}")), _peer?.KeyFile);
        if (!record.Is(spec.Term) || follows != spec.Follows)
        {
            var copy = !isPrimary ? spec.CopyId : record.CopyId is { } id ? Guid.Parse(id) : null;
            host.Change(now => now with { Term = record, Follows = follows, CopyId = copy });
            WriteFile();
            host.Primary.Become(ClusterDefinition.InFirstPlace(host.Spec, host.Primary.Is));
        }
    }

    private void Order(PeerSettings orders)
    {
        lock (_gate)
        {
            _orders = orders;
            WriteFile();
        }
    }

    private void WriteFile()
    {
        // A file without a URL makes the agent tell its former peer that this cluster has left the pair.
        if (IsPaired || File.Exists(host.Paths.Peer))
        {
            var settings = _orders with { Url = _peer?.Url, KeyFile = _peer?.KeyFile, Known = host.Spec.Term };
            WholeFile.Replace(host.Paths.Peer, settings.ToJson());
        }
    }
}

using Redoubt.Compute.Configuration;
using Redoubt.Compute.Gateways;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Replica;
using Redoubt.Compute.Volume;
using Redoubt.Control.Status;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Life;

/// <summary>
/// A replica's agent: lives with a stock hot standby on the volume's storage, and whenever that ends, or is too far behind, starts it anew from storage: that
/// copies nothing. It needs no primary.
/// </summary>
/// <param name="options">The process's.</param>
/// <param name="account">Whose PostgreSQL is.</param>
/// <param name="storage">From <see cref="FindStorage"/>; disposed of at the end, unless it is promoted.</param>
/// <param name="metrics">Of the process.</param>
/// <param name="status">Of the process.</param>
/// <param name="logger">The agent's.</param>
/// <param name="serverLog">PostgreSQL's.</param>
public sealed class ReplicaAgent(
    ComputeOptions options, OsAccount account, IReadOnlyList<StorageProcess> storage, AgentMetrics metrics, AgentStatus status, ILogger logger, ILogger serverLog) : IAgent
{
    private const int QuickDeathMs = 10_000;

    /// <summary>After so long a replica that was prepared has dirty pages again.</summary>
    private const int PreparedForMs = 30_000;
    private const int ProbeEveryMs = 200;
    private readonly Lock _gate = new();
    private readonly ServerSettings _settings = new(options, account, status, logger);
    private readonly StandbyMinimums _minimums = new(options.PgVersion);
    private readonly CancellationTokenSource _promoted = new();
    private ReplicaLife? _life;
    private ReplicaLinks? _links;
    private Task _preparing = Task.CompletedTask;
    private long _preparedUntil;

    /// <summary>One of <see cref="PromotionStates"/>; null while none applies.</summary>
    public string? Promotion => PromotedTo is not null ? PromotionStates.Promoting
        : !_preparing.IsCompleted ? PromotionStates.Preparing
        : Environment.TickCount64 < Volatile.Read(ref _preparedUntil) && _life is { HearsWriteQuorum: true } ? PromotionStates.Prepared : null;

    /// <summary>Where the primary shall listen that this replica becomes; null: it was not asked to.</summary>
    public int? PromotedTo { get; private set; }

    /// <summary>The volume that its promotion has left open; who goes on as the primary takes it.</summary>
    internal PromotedVolume? Promoted { get; private set; }

    /// <inheritdoc cref="ReplicaLife.PromotionEpoch"/>
    internal ulong PromotionEpoch { get; private set; }

    /// <summary>Begins to connect to storage while the rest of the process starts.</summary>
    public static IReadOnlyList<StorageProcess> FindStorage(ComputeOptions options)
    {
        var storage = options.Segments.Select((endpoint, copy) => new StorageProcess(endpoint, copy, options.Tls)).ToArray();
        _ = Task.Run(async () =>
        {
            await using var volume = new VolumeWatch(options, storage);
            await volume.LookAsync(CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // who needs an answer asks again
        });
        return storage;
    }

    /// <summary>Ends as soon as a primary can go on in its place.</summary>
    /// <param name="port">Where that shall listen.</param>
    public void Promote(int port)
    {
        if (options.IsFollower && options.Terms.IsStandby)
        {
            // Only a record in the WAL ends that.
            return;
        }

        lock (_gate)
        {
            if (PromotedTo is not null)
            {
                return;
            }

            // Before the status says so: from then on writers are sent here, and a hot standby would fail their statements.
            _life?.RefuseClients();
            PromotedTo = port;
        }

        _ = _promoted.CancelAsync();
    }

    /// <summary>Makes the gateways send no new reads here, because it will stop.</summary>
    internal void Withdraw() => _links?.Withdraw();

    /// <summary>Writes the dirty pages that a promotion would have to write while clients wait. Does nothing without a write quorum.</summary>
    public Task PrepareAsync()
    {
        lock (_gate)
        {
            if (Promotion is null && _life is { HearsWriteQuorum: true } life)
            {
                _preparing = Task.Run(async () =>
                {
                    await life.WritePagesAsync(_promoted.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    if (await life.ReachesWriteQuorumAsync().ConfigureAwait(false))
                    {
                        Volatile.Write(ref _preparedUntil, Environment.TickCount64 + PreparedForMs);
                        _ = StayPreparedAsync(life);
                    }
                });
            }

            return _preparing;
        }
    }

    /// <inheritdoc/>
    public async Task<int> RunAsync(CancellationToken stop)
    {
        ProcessTree.BeginKillIn(options.PgData);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop, _promoted.Token);
        var follower = options.IsFollower ? new ArchiveFollower(options, storage, metrics, status, () => Promote(options.Port), logger) : null;

        // The gateways refuse clients at once, who then try the next host of their connection string.
        await using var refusing = follower is null ? null : new GatewayLinks(options, status, logger);

        // One that hears too few copies might not notice that storage has another history.
        await using var links = _links = new ReplicaLinks(
            options, () => status.State == ProcessStates.Ready && _life is { IsInterim: false, HearsWriteQuorum: true }, logger);
        status.Changed += links.Publish;
        try
        {
            follower?.Start();
            for (int quickDeaths = 0; ;)
            {
                long readyAt;
                await using (var life = _life = new ReplicaLife(options, account, storage, metrics, status, _settings, _minimums, isAgain: quickDeaths > 0, logger, serverLog))
                {
                    string reason;
                    try
                    {
                        reason = await life.RunAsync(end.Token).ConfigureAwait(false);
                    }
                    catch (OperationCanceledException) when (end.IsCancellationRequested)
                    {
                        await (follower?.StopAsync() ?? Task.CompletedTask).ConfigureAwait(false);
                        links.Withdraw();
                        if (stop.IsCancellationRequested)
                        {
                            await life.StopAsync().ConfigureAwait(false);
                        }
                        else
                        {
                            Promoted = await life.PromoteAsync(stop).ConfigureAwait(false);
                            PromotionEpoch = life.PromotionEpoch;
                        }

                        throw;
                    }

                    readyAt = life.ReadyAt;
                    _life = null;
                    status.Set((life.IsInterim && readyAt != 0) || (life.IsOutdated && follower is not null) ? ProcessStates.Recovering : ProcessStates.Failed, $"{reason}; restarting from storage");
                    logger.ReplicaStartsAnew(reason);
                }

                quickDeaths = readyAt != 0 && Environment.TickCount64 - readyAt >= QuickDeathMs ? 0 : quickDeaths + 1;
                await Task.Delay(quickDeaths <= 1 ? 0 : Math.Min(10_000, 250 << Math.Min(quickDeaths, 8)), end.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            return 0;
        }
        catch (NoSuchMomentException e)
        {
            // Starting again would not mend it; who asked for it can read why.
            status.EarliestLsn = e.Earliest?.ToString();
            status.Set(ProcessStates.Failed, e.Message);
            logger.Failed(e.Message);
            await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return 0;
        }
        catch (FencedException e)
        {
            status.Set(ProcessStates.Fenced, e.Message);
            logger.Fenced(e.Message);
            return 3;
        }
        catch (Exception e) when (e is PostgresException or IOException or UnauthorizedAccessException or InvalidOperationException or WalFormatException or ConfigurationException
            or VolumeLostException or TruncationRefusedException)
        {
            status.Set(ProcessStates.Failed, e.Message);
            logger.Failed(e.Message);
            return e is ConfigurationException ? 2 : 1;
        }
        finally
        {
            status.Changed -= links.Publish;
            await (follower?.StopAsync() ?? Task.CompletedTask).ConfigureAwait(false);
            foreach (var process in PromotedTo is null ? storage : [])
            {
                process.Dispose();
            }
        }
    }

    /// <inheritdoc/>
    public Task<bool> ReloadAsync(CancellationToken cancellationToken) => _life?.ReloadAsync(cancellationToken) ?? Task.FromResult(true);

    /// <summary>The primary may be stopped at any time while this replica is prepared, so storage is asked again and again.</summary>
    private async Task StayPreparedAsync(ReplicaLife life)
    {
        long until = Volatile.Read(ref _preparedUntil);
        try
        {
            do
            {
                await Task.Delay(ProbeEveryMs, _promoted.Token).ConfigureAwait(false);
            }
            while (Environment.TickCount64 < until && _life == life && await life.ReachesWriteQuorumAsync().ConfigureAwait(false));
        }
        finally
        {
            _ = Interlocked.CompareExchange(ref _preparedUntil, 0, until);
        }
    }
}

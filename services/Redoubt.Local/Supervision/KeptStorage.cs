using System.Diagnostics;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Local.Supervision;

/// <summary>The storage processes of a kept volume, which keep their addresses for the supervisor's life. One caller at a time.</summary>
/// <param name="spec">The cluster with that volume.</param>
/// <param name="paths">Where it is.</param>
/// <param name="processes">In index order.</param>
/// <param name="membership">Gets each configuration.</param>
internal sealed class KeptStorage(ClusterSpec spec, ClusterPaths paths, IReadOnlyList<ManagedProcess> processes, LogFile membership)
    : IAsyncDisposable
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(20);

    /// <summary>A cluster that copies from the volume asks every second.</summary>
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(15);
    private VolumeStorage? _running;
    private long _askedAt;

    public IReadOnlyList<ManagedProcess> Processes => processes;

    public StorageClient Client => _running!.Client;

    public bool IsLeased => _askedAt != 0 && Stopwatch.GetElapsedTime(_askedAt) < Lease;

    /// <summary>What a process and its log are called beside that of the present volume.</summary>
    public static string NameOf(string process, Guid volume) => $"{process}.{volume.ToString("N")[..8]}";

    /// <summary>Keeps it running for a while.</summary>
    public void Renew() => _askedAt = Stopwatch.GetTimestamp();

    public async Task StartAsync()
    {
        if (_running is null)
        {
            await Task.WhenAll(processes.Select(process => process.StartAsync()));
            _running = new VolumeStorage(spec, paths, () => (processes, null), membership);
        }
    }

    public async Task StopAsync()
    {
        if (_running is { } running)
        {
            _running = null;
            await running.DisposeAsync();
        }

        await Task.WhenAll(processes.Select(process => process.StopAsync(StopTimeout)));
    }

    public ValueTask DisposeAsync() => new(StopAsync());
}

using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Local.Hosting;

/// <summary>The supervisor's client for one volume's storage processes, and the issuer of their configurations.</summary>
internal sealed class VolumeStorage : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _issuing;

    /// <param name="processes">The process of each copy, and one that is to replace one of them.</param>
    /// <param name="log">Gets each configuration.</param>
    /// <param name="isAwaited">Whether clients wait for the volume to start, in which case the issuer polls faster.</param>
    public VolumeStorage(
        ClusterSpec spec, ClusterPaths paths, Func<(IReadOnlyList<ManagedProcess> Copies, ManagedProcess? Successor)> processes,
        LogFile log, bool isAwaited = false)
    {
        Client = LocalStorage.Open(
            () => processes().Copies.Where(p => p.Pid is not null).Select(p => (p.Is.Name, p.Is.Endpoint!)), paths.Identity(spec));
        Issuer = new LocalIssuer(spec, paths, Client, processes, log) { Tick = TimeSpan.FromMilliseconds(isAwaited ? 20 : 40) };
        _issuing = Task.Run(() => Issuer.RunAsync(_stop.Token));
    }

    public StorageClient Client { get; }

    public LocalIssuer Issuer { get; }

    /// <summary>Ends the issuer. The client stays usable.</summary>
    public async Task StopIssuingAsync()
    {
        await _stop.CancelAsync();
        await _issuing;
    }

    public async ValueTask DisposeAsync()
    {
        await StopIssuingAsync();
        Client.Dispose();
        _stop.Dispose();
    }
}

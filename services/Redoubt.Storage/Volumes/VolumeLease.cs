namespace Redoubt.Storage.Volumes;

/// <summary>Keeps a volume open until it is disposed. For one thread at a time.</summary>
/// <param name="release">Null for the root, which never closes.</param>
/// <param name="ending">Cancelled when the volume closes.</param>
/// <param name="hidden">Cancelled when this kind of use is over.</param>
internal sealed class VolumeLease(
    VolumeHost volume, Action? release = null, CancellationToken ending = default, CancellationToken hidden = default) : IDisposable
{
    private CancellationTokenRegistration _onEnding, _onHidden;
    private Action? _release = release;

    public VolumeHost Volume => volume;

    /// <summary>Cancelled when the volume waits for this lease in order to close.</summary>
    public CancellationToken Ending => ending;

    /// <summary>Registers how to make the holder release the lease. It is never called after <see cref="Dispose"/> has returned.</summary>
    public void OnEnd(Action end) => (_onEnding, _onHidden) = (ending.Register(end), hidden.Register(end));

    public void Dispose()
    {
        _onEnding.Dispose();
        _onHidden.Dispose();
        Interlocked.Exchange(ref _release, null)?.Invoke();
    }
}

using Grpc.Core;
using Redoubt.Processes;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Pages.Bases;

namespace Redoubt.Storage.Restore;

/// <summary>What a volume is made from.</summary>
internal abstract class RestoreSource : IDisposable
{
    /// <summary>For people.</summary>
    public abstract string Name { get; }

    /// <inheritdoc cref="Control.Restores.RestoreDocument.Upgrade"/>
    public virtual bool IsUpgrade => false;

    /// <param name="path">The restore file.</param>
    /// <param name="options">Of this copy of the new volume.</param>
    /// <param name="drills">What is wrong with an archive.</param>
    /// <param name="warn">Gets why the lease on an archive does not hold.</param>
    /// <returns>Null when all is copied.</returns>
    /// <exception cref="ConfigurationException">The file is missing or damaged.</exception>
    public static RestoreSource? Open(string path, VolumeOptions options, DrillState drills, Action<string>? warn = null)
    {
        var file = RestoreFile.Read(path);
        return file.Done ? null : file.Archive is { } point ? new ArchiveSource(file.Volume, point, drills, warn) : new SnapshotSource(path, file, options.Index, options.Shape.Groups);
    }

    /// <summary>Rate at which all pages are copied from it (bytes per second); 0: as fast as it goes.</summary>
    public abstract long Rate(VolumeOptions options);

    /// <summary>Completes when it can be asked.</summary>
    public virtual Task WhenKnownAsync(CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Asks who has it.</summary>
    /// <exception cref="RpcException">Nobody answers.</exception>
    public abstract Task<T> AskAsync<T>(int group, Func<IVolumePages, Task<T>> ask, CancellationToken cancellation);

    /// <summary>One group, for the remote base of its store.</summary>
    public IPageSource Of(int group) => new GroupSource(this, group);

    /// <summary>The pages that the source's primary uses; null when they are not known.</summary>
    public virtual Task<StoredWorkingSet?> WorkingSetAsync(CancellationToken cancellation) => Task.FromResult<StoredWorkingSet?>(null);

    /// <inheritdoc/>
    public abstract void Dispose();

    private sealed class GroupSource(RestoreSource source, int group) : IPageSource
    {
        public string Name => source.Name;

        public Task<T> AskAsync<T>(Func<IRemotePages, Task<T>> ask, CancellationToken cancellation) =>
            source.AskAsync(group, ask, cancellation);
    }
}

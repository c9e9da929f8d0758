namespace Redoubt.Storage.Pages.Bases;

/// <summary>One group of the snapshot or the archive that a volume is restored from.</summary>
internal interface IPageSource
{
    string Name { get; }

    /// <summary>Runs a request. If one copy of a snapshot fails it, it runs again with the next.</summary>
    /// <exception cref="Grpc.Core.RpcException">Nobody answers.</exception>
    Task<T> AskAsync<T>(Func<IRemotePages, Task<T>> ask, CancellationToken cancellation);
}

using Grpc.Core;
using Redoubt.History.Changes;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.History.Past;

/// <summary>
/// Reads pages that the volume no longer has, from temporary branches without a server. Such a branch has every version between its
/// base backup or pin and its own LSN. Thread-safe.
/// </summary>
internal sealed class PastPages(StorageClient storage, string root, string volume) : IAsyncDisposable
{
    /// <summary>The most branches that exist at once. Each takes as much disk space as the WAL since its starting point.</summary>
    private const int MostKept = 3;

    private readonly SemaphoreSlim _turn = new(1);
    private readonly List<State> _states = [];

    /// <exception cref="PastGoneException">No branch can be created at that LSN.</exception>
    public async Task<ReadPastReply> ReadAsync(ReadPastRequest request, CancellationToken cancellation)
    {
        using var turn = await _turn.EnterAsync(cancellation);
        try
        {
            if (_states.Where(state => state.Lsn >= request.Lsn).MinBy(state => state.Lsn) is { } next)
            {
                return await next.ReadAsync(request, cancellation);
            }
        }
        catch (PastGoneException)
        {
            // That branch starts after the LSN, so another one is needed.
        }

        return await (await AddAsync(request.Lsn, cancellation)).ReadAsync(request, cancellation);
    }

    /// <summary>Hands over the branch that was made for an LSN, which saves applying its WAL again; null: there is none.</summary>
    public async Task<BranchLease?> TakeAsync(ulong lsn, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        var found = _states.Find(state => state.Lsn == lsn);
        _states.RemoveAll(state => state == found);
        _turn.Release();
        return found?.Lease;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_states.Select(state => state.Lease.DisposeAsync().AsTask()));
        _turn.Dispose();
    }

    private async Task<State> AddAsync(ulong lsn, CancellationToken cancellation)
    {
        if (_states.Count == MostKept)
        {
            var oldest = _states[0];
            _states.RemoveAt(0);
            await oldest.Lease.DisposeAsync();
        }

        try
        {
            var lease = await BranchLease.TakeAsync(storage, new() { Root = root, ParentVolume = volume, Lsn = lsn }, cancellation);
            _states.Add(new State(lsn, lease, new HistoryCopies(storage, lease.Branch.Volume)));
            return _states[^1];
        }
        catch (RpcException e) when (StorageClient.IsRefusal(e))
        {
            throw new PastGoneException(e.Reason());
        }
    }

    private sealed record State(ulong Lsn, BranchLease Lease, HistoryCopies Copies)
    {
        /// <summary>Reads from the branch. Its own LSN is the end of a record, which may lie below the LSN that was requested.</summary>
        public Task<ReadPastReply> ReadAsync(ReadPastRequest request, CancellationToken cancellation) =>
            Copies.ReadPastAsync(new(request) { Root = Copies.Root, Lsn = Math.Min(request.Lsn, Lease.Branch.Lsn) }, cancellation);
    }
}

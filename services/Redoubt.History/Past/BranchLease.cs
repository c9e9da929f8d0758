using Grpc.Core;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.History.Past;

/// <summary>A temporary branch. Its expiry is renewed until it is disposed, so storage deletes the branch of a killed command.</summary>
internal sealed class BranchLease : IAsyncDisposable
{
    private const int MostVolumes = 3;
    private static readonly TimeSpan Term = TimeSpan.FromMinutes(2), RenewalPeriod = TimeSpan.FromSeconds(20);

    /// <summary>For a point before the horizon, storage first applies WAL, and the lease cannot be renewed meanwhile.</summary>
    private static readonly TimeSpan ReplayTerm = TimeSpan.FromMinutes(30);

    private static readonly TimeSpan DeleteTimeout = TimeSpan.FromSeconds(5);

    private readonly StorageClient _storage;
    private readonly string _root;
    private readonly CancellationTokenSource _end = new();
    private readonly Task _renewing;

    private BranchLease(StorageClient storage, string root, Branch branch)
    {
        _storage = storage;
        _root = root;
        Branch = branch;
        _renewing = RenewAsync(_end.Token);
    }

    public Branch Branch { get; }

    /// <param name="request">With the root, the parent and the point.</param>
    /// <exception cref="RpcException">Storage refuses, or does not answer.</exception>
    public static async Task<BranchLease> TakeAsync(StorageClient storage, CreateBranchRequest request, CancellationToken cancellation)
    {
        var term = (request.Lsn, request.UnixUs) == (0, 0) ? Term : ReplayTerm;
        for (int volumes = 1; ; volumes++)
        {
            string id = Guid.NewGuid().ToString("D");
            request.Volume = id;
            request.Name = TemporaryBranch.NameOf(id);
            request.Owner = TemporaryBranch.Owner;
            request.ExpiresUnixMs = After(term);
            try
            {
                return new BranchLease(storage, request.Root, await CreateAsync(storage, request, term == ReplayTerm, cancellation));
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Aborted && volumes < MostVolumes)
            {
                // Storage has abandoned this volume ID, so the next attempt uses a new one.
            }
            catch (Exception e) when (e is OperationCanceledException || (e is RpcException failed && !StorageClient.IsRefusal(failed)))
            {
                await DeleteAsync(storage, request.Root, request.Volume);
                throw;
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
        await DeleteAsync(_storage, _root, Branch.Volume);
    }

    private static long After(TimeSpan term) => (DateTimeOffset.UtcNow + term).ToUnixTimeMilliseconds();

    private static async Task<Branch> CreateAsync(
        StorageClient storage, CreateBranchRequest request, bool repeats, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return (await storage.CallAsync(request.Root, new StorageCall.Create(request), cancellation)).Branch!;
            }
            catch (RpcException e) when (repeats && e.StatusCode == StatusCode.DeadlineExceeded && After(Term) < request.ExpiresUnixMs)
            {
                // The same request continues the work.
            }
        }
    }

    private static async Task DeleteAsync(StorageClient storage, string root, string volume)
    {
        using var timeout = new CancellationTokenSource(DeleteTimeout);
        try
        {
            await storage.CallAsync(root, new StorageCall.Delete(volume), timeout.Token);
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException)
        {
            // The branch will expire by itself.
        }
    }

    private async Task RenewAsync(CancellationToken end)
    {
        using var timer = new PeriodicTimer(RenewalPeriod);

        // A lease with the long term of a replay is shortened at once.
        bool isDue = Branch.ExpiresUnixMs > After(Term);
        while (isDue || await timer.WaitForNextTickAsync(end))
        {
            isDue = false;
            try
            {
                var request = new UpdateBranchRequest { Root = _root, Volume = Branch.Volume, ExpiresUnixMs = After(Term) };
                await _storage.CallAsync(_root, new StorageCall.Update(request), end);
            }
            catch (RpcException)
            {
                // The next renewal may succeed. If the branch expires, its server ends and the command fails.
            }
        }
    }
}

using Google.Protobuf;
using Grpc.Core;
using Redoubt.Compute.Volume;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Warming;

/// <summary>Saves a <see cref="WorkingSet"/> to every storage process, and finds the newest one there. For one caller at a time.</summary>
/// <param name="epoch">The primary's epoch; 0 on a replica, which saves the list that all replicas share.</param>
internal sealed class WorkingSetStore(
    IReadOnlyList<StorageProcess> processes, string volume, ulong systemIdentifier, ulong epoch, ILogger logger)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    /// <summary>How long the other copies are waited for after a majority, which may all be new.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(200);

    private PutWorkingSetRequest? _last;
    private Task<StatusCode>[] _sends = [];

    public bool IsReplica => epoch == 0;

    private int Majority => (processes.Count / 2) + 1;

    /// <summary>Loads the newest valid list, or an empty one if there is none. Waits until a majority of the copies has answered.</summary>
    public async Task<WorkingSet> LoadAsync(bool ofReplicas, CancellationToken cancellation)
    {
        var request = new GetWorkingSetRequest { Volume = volume, OfReplicas = ofReplicas };
        while (true)
        {
            var calls = processes.Select(p => GetAsync(p, request, cancellation)).ToArray();
            if (await CountUpToMajorityAsync(calls, stored => stored is not null, cancellation).ConfigureAwait(false) >= Majority)
            {
                await Task.WhenAny(Task.WhenAll(calls), Task.Delay(Grace, cancellation)).ConfigureAwait(false);
                return Newest(calls.Where(c => c.IsCompletedSuccessfully).Select(c => c.Result).OfType<StoredWorkingSet>());
            }

            await Task.Delay(RetryPause, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Sends a list to all copies, and returns when a majority has it or all have answered.</summary>
    /// <returns>False when no copy took it.</returns>
    public async Task<bool> SaveAsync(WorkingSet list, CancellationToken cancellation)
    {
        var stored = new StoredWorkingSet
        {
            Epoch = epoch,
            SavedAtMs = Math.Max((ulong)DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), (_last?.List.SavedAtMs ?? 0) + 1),
            Contents = UnsafeByteOperations.UnsafeWrap(list.Encode(systemIdentifier)),
        };
        var request = _last = new PutWorkingSetRequest { Volume = volume, OfReplicas = IsReplica, List = stored };
        _sends = [.. processes.Select(p => PutAsync(p, request))];
        return await CountUpToMajorityAsync(_sends, status => status == StatusCode.OK, cancellation).ConfigureAwait(false) > 0;
    }

    /// <summary>Sends the last list again to the copies that were away, without waiting.</summary>
    public void Resend()
    {
        for (int i = 0; i < _sends.Length; i++)
        {
            if (_sends[i] is { IsCompletedSuccessfully: true, Result: StatusCode.Unavailable or StatusCode.DeadlineExceeded })
            {
                _sends[i] = PutAsync(processes[i], _last!);
            }
        }
    }

    /// <summary>Reads one process's list. Returns null if the process does not answer.</summary>
    private static async Task<StoredWorkingSet?> GetAsync(StorageProcess process, GetWorkingSetRequest request, CancellationToken stop)
    {
        try
        {
            using var call = process.Client.GetWorkingSetAsync(request, deadline: DateTime.UtcNow + CallTimeout, cancellationToken: stop);
            return await call.ConfigureAwait(false);
        }
        catch (Exception e) when (e is RpcException or ObjectDisposedException)
        {
            return null;
        }
    }

    private static async Task<StatusCode> PutAsync(StorageProcess process, PutWorkingSetRequest request)
    {
        try
        {
            using var call = process.Client.PutWorkingSetAsync(request, deadline: DateTime.UtcNow + CallTimeout);
            await call.ConfigureAwait(false);
            return StatusCode.OK;
        }
        catch (Exception e) when (e is RpcException or ObjectDisposedException)
        {
            return (e as RpcException)?.StatusCode ?? StatusCode.Cancelled;
        }
    }

    private async Task<int> CountUpToMajorityAsync<T>(Task<T>[] calls, Func<T, bool> counts, CancellationToken cancellation)
    {
        int count = 0;
        await foreach (var call in Task.WhenEach(calls).WithCancellation(cancellation).ConfigureAwait(false))
        {
            if (counts(await call.ConfigureAwait(false)) && ++count == Majority)
            {
                break;
            }
        }

        return count;
    }

    private WorkingSet Newest(IEnumerable<StoredWorkingSet> answers)
    {
        foreach (var stored in answers.Where(a => !a.Contents.IsEmpty).OrderByDescending(a => (a.Epoch, a.SavedAtMs)))
        {
            try
            {
                return WorkingSet.Decode(stored.Contents.Span, systemIdentifier);
            }
            catch (InvalidDataException e)
            {
                logger.WorkingSetIgnored(e.Message);
            }
        }

        return WorkingSet.Empty;
    }
}

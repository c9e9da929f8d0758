using System.Diagnostics.CodeAnalysis;
using Grpc.Core;
using Redoubt.Control.Values;
using Redoubt.Local.Clusters;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Branches;

/// <summary>
/// The supervisor's copy of storage's list of branches. All changes pass through here, so storage is asked only at the start, for
/// <c>branch list</c>, and after a change whose outcome is unknown.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no handle.")]
internal sealed class BranchCatalog(BranchHost host)
{
    /// <summary>Why a branch refuses clients while <see cref="IsUndecided"/>.</summary>
    public const string OpenReset = "the outcome of its reset is open until a write quorum of storage answers";

    /// <summary>How long a record is kept for a branch that storage does not list: an interrupted creation may still succeed.</summary>
    private static readonly TimeSpan OrphanAge = TimeSpan.FromHours(1);

    private readonly SemaphoreSlim _gate = new(1);
    private volatile IReadOnlyList<Branch>? _all = host.Folder.Exists ? null : [];
    private volatile IReadOnlyDictionary<string, string> _detaching = host.Folder.SettleDetaching();
    private volatile string[] _undecided = [];
    private volatile bool _isInDoubt;

    /// <summary>Raised when the list, or the set of branches being detached, may have changed.</summary>
    public event Action? Changed;

    /// <summary>False until storage has answered.</summary>
    public bool IsKnown => _all is not null;

    /// <summary>True if storage must be asked again: the list is unread, a change's outcome is unknown, or a branch has expired.</summary>
    public bool IsStale => _all is not { } all || _isInDoubt || _undecided.Length > 0 || all.Any(HasExpired);

    /// <summary>The branches that have not expired, oldest first.</summary>
    public IReadOnlyList<Branch> Live => [.. (_all ?? []).Where(branch => !HasExpired(branch))];

    /// <summary>When the next one expires, in Unix milliseconds; null: none does.</summary>
    public long? NextExpiry => Live.Where(b => b.ExpiresUnixMs != 0).Min(b => (long?)b.ExpiresUnixMs);

    public Branch? Find(string name) => _all?.FirstOrDefault(branch => branch.Name == name && !HasExpired(branch));

    public bool Has(string volume) => _all?.Any(branch => branch.Volume == volume && !HasExpired(branch)) == true;

    /// <summary>The cluster that a branch is being detached into; null: none.</summary>
    public string? DetachedInto(string volume) => _detaching.GetValueOrDefault(volume);

    /// <summary>True while a creation or a reset of that name may or may not take effect.</summary>
    public bool IsUndecided(string name) => _undecided.Contains(name);

    /// <summary>Runs work under the catalog's lock, after refreshing a stale list. No other work changes branches meanwhile.</summary>
    /// <exception cref="CliException">Storage does not answer, or the work has failed.</exception>
    public async Task<T> LockedAsync<T>(Func<Task<T>> work, bool refresh = false)
    {
        await _gate.WaitAsync(host.Stopping);
        try
        {
            _detaching = host.Folder.SettleDetaching();
            if (refresh || IsStale)
            {
                await ReadAsync();
            }

            return await work();
        }
        finally
        {
            try
            {
                _detaching = host.Folder.SettleDetaching();
            }
            finally
            {
                _gate.Release();
                Changed?.Invoke();
            }
        }
    }

    /// <summary>Finds a branch by name, or throws. The caller holds the lock.</summary>
    public async Task<Branch> RequireAsync(string name)
    {
        if (Find(name) is null)
        {
            await ReadAsync();
        }

        return Find(name) ?? throw CliException.NotFound(
            $"{host.Spec.Name} has no branch {UserText.Quote(name)}", $"./redoubt branch list {host.Options} lists them.");
    }

    /// <summary>Closes a branch to clients. Once the lock is released, the new cluster's files keep the branch closed.</summary>
    public void MarkDetaching(string volume, string cluster)
    {
        _detaching = new Dictionary<string, string>(_detaching) { [volume] = cluster };
        Changed?.Invoke();
    }

    /// <summary>Closes a name until storage has decided the request for it. The caller holds the lock.</summary>
    public void MarkUndecided(string name)
    {
        _undecided = [.. _undecided, name];
        Changed?.Invoke();
    }

    /// <summary>Makes a call, and notes what storage has made, changed or deleted. The caller holds the lock.</summary>
    public async Task<CallResult> CallAsync(StorageCall call)
    {
        try
        {
            var result = await host.Client.CallAsync(host.Root, call, host.Stopping);
            if (result.Branch is { } made)
            {
                _all = [.. _all!.Where(b => b.Name != made.Name && b.Volume != made.Volume).Append(made).OrderBy(b => b.CreatedUnixMs)];
            }
            else if (call is StorageCall.Delete delete)
            {
                _all = [.. _all!.Where(branch => branch.Volume != delete.Volume)];
            }

            return result;
        }
        catch (RpcException e)
        {
            var result = CallResult.Of(call, e);
            _isInDoubt |= result.IsInDoubt;
            return result;
        }
    }

    /// <summary>Returns the result, or throws if it is a failure.</summary>
    /// <param name="whenOpen">What to tell the user if the outcome is open.</param>
    public CallResult Require(CallResult result, string whenOpen) => result switch
    {
        { Error: null } => result,
        { IsOpen: false } => throw LocalStorage.Refusal(result.Error),
        _ => throw new CliException(
            $"The outcome is open, because too few copies of {host.Spec.Name} answer ({result.Error}): {whenOpen}",
            $"see ./redoubt status {host.Options}"),
    };

    private static bool HasExpired(Branch branch) => IsPast(branch.ExpiresUnixMs);

    private static bool IsPast(long unixMs) => unixMs != 0 && unixMs <= DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    private async Task ReadAsync()
    {
        var recorded = host.Folder.Volumes.ToHashSet();
        var unlisted = recorded.Except((_all ?? []).Select(branch => branch.Volume));
        var reply = await host.AskAsync(host.Client.ListBranchesAsync(host.Root, unlisted, host.Stopping));
        List<Branch> all =
            [.. reply.Branches.Where(branch => !branch.Hidden && !HasExpired(branch) && branch.Owner != BranchRecord.UpgradeOwner)];
        recorded.UnionWith([.. all.Select(branch => branch.Volume).Except(recorded).Where(host.Folder.TryBringBack)]);
        foreach (var branch in all.Where(b => b.Owner == BranchRecord.PlainOwner && !recorded.Contains(b.Volume)))
        {
            host.Folder.Write(branch.Volume, BranchRecord.New(branch.Name, branch.Volume) with { ExpiresUnixMs = branch.ExpiresUnixMs });
        }

        var gone = (_all ?? []).Where(HasExpired).Select(branch => branch.Volume).ToHashSet();
        string[] undecided = [.. reply.Undecided.Select(branch => branch.Name)];

        // Readers take no lock, so an undecided name is closed to clients before the list changes, and reopened only afterwards.
        _undecided = [.. _undecided, .. undecided];
        _all = all;
        _isInDoubt = false;
        _undecided = undecided;

        // A record that storage does not list is deleted if its branch has expired, and otherwise set aside once it is old.
        foreach (string volume in recorded.Except(all.Concat(reply.Undecided).Select(branch => branch.Volume)))
        {
            var record = host.Folder.TryRead(volume);
            if (gone.Contains(volume) || IsPast(record?.ExpiresUnixMs ?? 0))
            {
                host.Folder.Delete(volume);
                if (record is not null && Find(record.Name) is null)
                {
                    BranchCompute.DeleteLog(host.Paths, record.Name);
                }
            }
            else if (DateTime.UtcNow - File.GetLastWriteTimeUtc(host.Folder.RecordFile(volume)) > OrphanAge)
            {
                host.Folder.SetAside(volume);
            }
        }
    }
}

using Redoubt.Control.Branches;
using Redoubt.Control.Values;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Branches;

/// <summary>Creates, resets, updates and deletes branches. The caller holds the catalog's lock.</summary>
internal sealed class BranchChanges(BranchHost host, BranchCatalog catalog, BranchComputes computes)
{
    public async Task<Branch> CreateAsync(BranchRequest request)
    {
        string name = request.Name!, volume = Guid.NewGuid().ToString("D");
        if (catalog.Find(name) is not null)
        {
            throw new CliException($"{host.Spec.Name} has a branch {name} already; choose another name, or start it afresh with "
                + $"./redoubt branch reset {name} {host.Options}");
        }

        var parent = request.From is not { } from || (from == host.Spec.Name && catalog.Find(from) is null)
            ? null
            : await catalog.RequireAsync(from);
        var inherited = parent is null ? null : host.Folder.Require(parent);
        BranchScript[] own = request.Script is null ? []
            : [new(volume, request.ScriptDatabase ?? host.Stored.AppDatabase ?? "postgres", request.Script)];
        var record = BranchRecord.New(name, volume) with
        {
            ParentLineage = inherited?.Lineage,
            Scripts = [.. inherited?.Scripts ?? [], .. own],
            SleepAfterMs = request.SleepAfterMs ?? BranchRecord.DefaultSleepAfterMs,
            ExpiresUnixMs = Expiry(request) ?? 0,
        };
        var wanted = new CreateBranchRequest { Volume = volume, MaxBytes = (ulong)(request.MaxBytes ?? 0) };
        return await MakeAsync(wanted, record, parent, request.At);
    }

    /// <summary>Gives the name a new volume of its parent. The old volume stays if that is refused.</summary>
    public async Task<Branch> ResetAsync(BranchRequest request)
    {
        var old = RequireOpen(await catalog.RequireAsync(request.Name!));
        var record = host.Folder.Require(old);
        var parent = old.ParentVolume == host.Root ? null : ParentOf(old, record);
        string volume = Guid.NewGuid().ToString("D");
        var own = record.Scripts.Where(script => script.Id == old.Volume).Select(script => script with { Id = volume });
        record = record with
        {
            Scripts = [.. parent is null ? [] : host.Folder.Require(parent).Scripts, .. own],
            ExpiresUnixMs = old.ExpiresUnixMs,
        };
        var wanted = new CreateBranchRequest { Volume = volume, MaxBytes = old.MaxBytes, Replaces = old.Volume };
        var made = await MakeAsync(wanted, record, parent, request.At);
        await computes.StopAsync(old.Volume);
        host.Folder.Delete(old.Volume);
        return made;
    }

    public async Task<Branch> UpdateAsync(Branch branch, BranchRequest request)
    {
        var record = host.Folder.Require(branch);
        if (request.ExpiresAfterMs is not null || request.MaxBytes is not null)
        {
            catalog.Client.RequireQuorum();
            branch = await catalog.Client.UpdateAsync(new UpdateBranchRequest
            {
                Root = host.Root,
                Volume = branch.Volume,
                ExpiresUnixMs = Expiry(request) ?? branch.ExpiresUnixMs,
                MaxBytes = (ulong?)request.MaxBytes ?? branch.MaxBytes,
            });
            catalog.Put(branch);
        }

        record = record with { ExpiresUnixMs = branch.ExpiresUnixMs, SleepAfterMs = request.SleepAfterMs ?? record.SleepAfterMs };
        host.Folder.Write(branch.Volume, record);
        computes.Of(branch.Volume)?.Reconfigure(record.SleepAfterMs);
        return branch;
    }

    public async Task DeleteAsync(Branch branch)
    {
        catalog.Client.RequireQuorum();
        _ = await catalog.Client.DeleteAsync(branch.Volume);
        catalog.Remove(branch.Volume);
        await computes.StopAsync(branch.Volume);
        host.Folder.Delete(branch.Volume);
        host.Folder.DeleteNamed(branch.Name);
        BranchCompute.DeleteLog(host.Paths, branch.Name);
    }

    /// <exception cref="CliException">It is being detached, or the outcome of its reset is open.</exception>
    public Branch RequireOpen(Branch branch)
    {
        if (catalog.IsUndecided(branch.Name))
        {
            throw new CliException(
                $"Branch {branch.Name} is closed, because {BranchCatalog.OpenReset}; see ./redoubt status {host.Options}");
        }

        return catalog.DetachedInto(branch.Volume) is not { } cluster ? branch : throw new CliException(
            $"Branch {branch.Name} is being detached into {cluster}; finish that by repeating ./redoubt branch detach {branch.Name} "
            + $"--as {cluster}, or undo it by destroying {cluster}.");
    }

    private static long? Expiry(BranchRequest request) =>
        request.ExpiresAfterMs is { } ms and not 0 ? DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() + ms : request.ExpiresAfterMs;

    /// <summary>The parent as it is now, which may have been reset.</summary>
    private Branch ParentOf(Branch child, BranchRecord record) =>
        catalog.Find(child.ParentName) is { } parent
        && (parent.Volume == child.ParentVolume || host.Folder.Require(parent).Lineage == record.ParentLineage)
            ? parent
            : throw new CliException($"Branch {child.Name} cannot be reset, because its parent {child.ParentName} has been deleted; "
                + "keep it as it is, or delete it and create it again from another parent.");

    private async Task<Branch> MakeAsync(CreateBranchRequest wanted, BranchRecord record, Branch? parent, BranchPoint? at)
    {
        catalog.Client.RequireQuorum();
        (wanted.Root, wanted.Name, wanted.ParentVolume) = (host.Root, record.Name, parent?.Volume ?? host.Root);
        (wanted.ExpiresUnixMs, wanted.Owner) = (record.ExpiresUnixMs, record.Owner);
        await PlaceAsync(wanted, parent, at);

        // The record comes first, so that no branch exists without its scripts.
        host.Folder.Write(wanted.Volume, record);
        try
        {
            var made = await catalog.Client.CreateAsync(wanted, WhenOpen(wanted));
            catalog.Put(made);
            return made;
        }
        catch (CliException) when (catalog.Client.IsOpen)
        {
            // A commit on the old volume would be lost if the reset took effect after all.
            catalog.MarkUndecided(wanted.Name);
            await computes.StopAsync(wanted.Replaces);
            throw;
        }
        catch (CliException) when (!catalog.Client.IsInDoubt)
        {
            host.Folder.Delete(wanted.Volume);
            throw;
        }
    }

    private string WhenOpen(CreateBranchRequest wanted) => wanted.Replaces.Length == 0
        ? $"once enough do, ./redoubt branch list {host.Options} shows whether branch {wanted.Name} was made"
        : $"branch {wanted.Name} refuses clients until enough do, and is then reset if ./redoubt branch list -o json {host.Options} "
            + $"shows the volume {wanted.Volume}, and unchanged otherwise";

    private async Task PlaceAsync(CreateBranchRequest wanted, Branch? parent, BranchPoint? at)
    {
        if (at is { Snapshot: { } name } && parent is null && await HasSnapshotAsync(name))
        {
            wanted.Snapshot = name;
        }
        else if (at is { Lsn: { } lsn })
        {
            wanted.Lsn = lsn;
        }
        else if (at is { UnixUs: { } time and not BranchPoint.Now })
        {
            wanted.UnixUs = time;
        }
        else if (at is { UnixUs: null, Snapshot: { } unknown })
        {
            string remedy = parent is null ? $"./redoubt snapshot list {host.Options} lists the snapshots" : "a branch has no snapshots";
            throw new CliException(
                $"--at {UserText.Quote(unknown)} is no LSN, past time or snapshot of {parent?.Name ?? host.Spec.Name}; {remedy}.",
                CliException.WrongUsage);
        }
    }

    private async Task<bool> HasSnapshotAsync(string name)
    {
        using var snapshots = host.OpenSnapshots(host.Root);
        return (await snapshots.ListAsync(host.Stopping)).Any(snapshot => snapshot.Name == name);
    }
}

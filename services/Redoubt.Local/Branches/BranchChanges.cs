using Redoubt.Control.Branches;
using Redoubt.Control.Postgres;
using Redoubt.Control.Values;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Orchestration;
using Redoubt.Orchestration.Branches;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Branches;

/// <summary>Creates, resets, updates and deletes branches. The caller holds the catalog's lock.</summary>
internal sealed class BranchChanges(BranchHost host, BranchCatalog catalog, BranchComputes computes)
{
    /// <summary>A trial branch expires, in case its supervisor is killed before it can delete it.</summary>
    private static readonly TimeSpan TrialLifetime = TimeSpan.FromDays(1);

    /// <summary>The role in the URI of a branch with a script.</summary>
    private string OrdinaryRole => host.Cluster.Stored.AppUser is { } app and not ClusterLogins.Superuser ? app : AppRole.OfMaskedBranch;

    public async Task<Branch> CreateAsync(BranchRequest request)
    {
        string name = request.Name!;
        if (catalog.Find(name) is not null)
        {
            throw CliException.AlreadyExists(
                $"{host.Spec.Name} has a branch {name} already",
                $"choose another name, or start it afresh with ./redoubt branch reset {name} {host.Options}");
        }

        var parent = request.From is not { } from || (from == host.Spec.Name && catalog.Find(from) is null)
            ? null
            : await catalog.RequireAsync(from);
        var inherited = parent is null ? null : host.Folder.Require(parent);
        string database = request.ScriptDatabase ?? host.Cluster.Stored.AppDatabase ?? "postgres";
        var wanted = new CreateBranchRequest { Name = name, MaxBytes = (ulong)(request.MaxBytes ?? 0), Backup = request.Backup == true };
        wanted.PgVersion = (uint)(request.Postgres ?? 0);
        return await MakeAsync(wanted, parent, request.At, volume => BranchRecord.New(name, volume) with
        {
            ParentLineage = inherited?.Lineage,
            Scripts = [.. inherited?.Scripts ?? [], .. request.Script is { } sql ? [new(volume, database, sql)] : (BranchScript[])[]],
            Role = request.Script is null ? inherited?.Role : inherited?.Role ?? OrdinaryRole,
            SleepAfterMs = request.SleepAfterMs ?? BranchRecord.DefaultSleepAfterMs,
            ExpiresUnixMs = Expiry(request) ?? 0,
        });
    }

    /// <summary>Replaces the branch's volume with a new copy of its parent. The old volume stays if storage refuses.</summary>
    public async Task<Branch> ResetAsync(BranchRequest request)
    {
        var old = RequireOpen(await catalog.RequireAsync(request.Name!));
        var (wanted, parent, recordOf) = Successor(old);
        wanted.Name = old.Name;
        wanted.Replaces = old.Volume;
        wanted.Backup = old.Backup is not null;
        var made = await MakeAsync(wanted, parent, request.At, recordOf);
        await computes.StopAsync(old.Volume);
        host.Folder.Delete(old.Volume);
        return made;
    }

    /// <summary>Rehearses a reset on a trial branch of another name. Returns null if there is no script or upgrade to rehearse.</summary>
    public async Task<Branch?> CreateTrialAsync(BranchRequest request, string name)
    {
        var old = RequireOpen(await catalog.RequireAsync(request.Name!));
        var (wanted, parent, recordOf) = Successor(old);
        wanted.Name = name;
        long expires = (DateTimeOffset.UtcNow + TrialLifetime).ToUnixTimeMilliseconds();
        return wanted.PgVersion == 0 && recordOf(old.Volume).Scripts.Count == 0 ? null
            : await MakeAsync(wanted, parent, request.At, volume => recordOf(volume) with
            {
                Name = name,
                Port = FreePorts.Take(1)[0],
                ExpiresUnixMs = expires,
            });
    }

    public async Task<Branch> UpdateAsync(Branch branch, BranchRequest request)
    {
        var record = host.Folder.Require(branch);
        if (request.Backup is { } backup)
        {
            RequireArchive(backup);
            host.RequireQuorum();
            var result = await catalog.CallAsync(new StorageCall.SetBackup(
                new SetBackupRequest { Root = host.Root, Volume = branch.Volume, Backup = backup, LastScript = record.LastScript }));
            branch = catalog.Require(result, "the change may still take effect, so repeat the command").Branch!;
        }

        if (request.ExpiresAfterMs is not null || request.MaxBytes is not null)
        {
            host.RequireQuorum();
            var result = await catalog.CallAsync(new StorageCall.Update(new UpdateBranchRequest
            {
                Root = host.Root,
                Volume = branch.Volume,
                ExpiresUnixMs = Expiry(request) ?? branch.ExpiresUnixMs,
                MaxBytes = (ulong?)request.MaxBytes ?? branch.MaxBytes,
            }));
            branch = catalog.Require(result, "the change may still take effect, so repeat the command").Branch!;
        }

        record = record with { ExpiresUnixMs = branch.ExpiresUnixMs, SleepAfterMs = request.SleepAfterMs ?? record.SleepAfterMs };
        host.Folder.Write(branch.Volume, record);
        computes.Of(branch.Volume)?.Reconfigure(record.SleepAfterMs);
        return branch;
    }

    public async Task DeleteAsync(Branch branch)
    {
        host.RequireQuorum();
        var result = await catalog.CallAsync(new StorageCall.Delete(branch.Volume));
        _ = catalog.Require(result, "the branch may still be deleted, so do not write to it, and repeat the command");
        await computes.StopAsync(branch.Volume);
        host.Folder.Delete(branch.Volume);
        host.Folder.DeleteNamed(branch.Name);
        BranchCompute.DeleteLog(host.Paths, branch.Name);
    }

    public Branch RequireOpen(Branch branch)
    {
        if (catalog.IsUndecided(branch.Name))
        {
            throw new CliException(
                $"Branch {branch.Name} is closed, because {BranchCatalog.OpenReset}", $"see ./redoubt status {host.Options}");
        }

        if (catalog.DetachedInto(branch.Volume) is { } cluster)
        {
            throw new CliException(
                $"Branch {branch.Name} is being detached into {cluster}",
                $"finish that by repeating ./redoubt branch detach {branch.Name} "
                + $"--as {cluster} {host.Options}, or undo it by destroying {cluster}.");
        }

        return branch;
    }

    /// <summary>The requested expiry in Unix milliseconds; 0 for never, and null if the request names none.</summary>
    private static long? Expiry(BranchRequest request) =>
        request.ExpiresAfterMs is { } ms and not 0 ? DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() + ms : request.ExpiresAfterMs;

    private void RequireArchive(bool isBackedUp)
    {
        if (isBackedUp && host.Spec.Archive is null)
        {
            throw new CliException(
                $"A branch's backup needs the cluster's archive, and {host.Spec.Name} runs without one",
                $"run ./redoubt down {host.Options}, then ./redoubt up --archive URL {host.Options}");
        }
    }

    /// <summary>Describes the branch that replaces the old one at a reset. RecordOf builds its record from a volume ID.</summary>
    private (CreateBranchRequest Wanted, Branch? Parent, Func<string, BranchRecord> RecordOf) Successor(Branch old)
    {
        var record = host.Folder.Require(old);
        var parent = old.ParentVolume == host.Root ? null : ParentOf(old, record);
        var inherited = parent is null ? null : host.Folder.Require(parent);
        var own = record.Scripts.Where(script => script.Id == old.Volume).ToList();
        uint version = host.VersionOf(old) > (parent is null ? host.Spec.Postgres : host.VersionOf(parent)) ? old.PgVersion : 0;
        return (new CreateBranchRequest { MaxBytes = old.MaxBytes, PgVersion = version }, parent, RecordOf);

        BranchRecord RecordOf(string volume) => record with
        {
            Scripts = [.. inherited?.Scripts ?? [], .. own.Select(script => script with { Id = volume })],
            Role = own.Count == 0 ? inherited?.Role : inherited?.Role ?? record.Role ?? OrdinaryRole,
            ExpiresUnixMs = old.ExpiresUnixMs,
        };
    }

    /// <summary>The parent as it is now, which may have been reset.</summary>
    private Branch ParentOf(Branch child, BranchRecord record) =>
        catalog.Find(child.ParentName) is { } parent
        && (parent.Volume == child.ParentVolume || host.Folder.Require(parent).Lineage == record.ParentLineage)
            ? parent
            : throw new CliException(
                $"Branch {child.Name} cannot be reset, because its parent {child.ParentName} has been deleted",
                "keep it as it is, or delete it and create it again from another parent.");

    private async Task<Branch> MakeAsync(CreateBranchRequest wanted, Branch? parent, BranchPoint? at, Func<string, BranchRecord> recordOf)
    {
        RequireArchive(wanted.Backup);
        host.RequireQuorum();
        wanted.Root = host.Root;
        wanted.ParentVolume = parent?.Volume ?? host.Root;
        await PlaceAsync(wanted, parent, at);
        var maker = new BranchMaker(host, catalog, computes, wanted, recordOf);
        await Workflow.RunAsync(BranchCreation.Plan, maker, host.Stopping);
        return maker.Result!.Branch!;
    }

    /// <summary>Sets the branch point in the request. An existing snapshot wins over a time that is spelled the same.</summary>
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
            throw CliException.Usage(
                $"--at {UserText.Quote(unknown)} is no LSN, past time or snapshot of {parent?.Name ?? host.Spec.Name}", $"{remedy}.");
        }
    }

    private async Task<bool> HasSnapshotAsync(string name) =>
        (await host.AskAsync(host.Client.ListSnapshotsAsync(host.Root, host.Stopping))).Any(snapshot => snapshot.Name == name);
}

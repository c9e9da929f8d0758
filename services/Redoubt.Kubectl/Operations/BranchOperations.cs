using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Operations;

/// <summary>Creates, resets, deletes and detaches branches. Each call writes the object and waits for the operator.</summary>
internal sealed class BranchOperations(ClusterApi api, Deadline deadline)
{
    private static readonly TimeSpan WithdrawalLimit = TimeSpan.FromSeconds(10);

    /// <param name="cluster">Null for one in another namespace, about which only the operator can tell.</param>
    public async Task CreateAsync(string name, DatabaseCluster? cluster, DatabaseBranchSpec spec)
    {
        cluster?.RequireGateway();
        RequireArchive(cluster, spec.Backup == true);
        await RequireOriginAsync($"{name} cannot be created", cluster, spec);
        try
        {
            var metadata = new V1ObjectMeta { Name = name, Annotations = RecordAnnotation.OfNewObject() };
            await api.CreateAsync(DatabaseBranch.Plural, new DatabaseBranch { Metadata = metadata, Spec = spec });
        }
        catch (ApiException e) when (e.Status == HttpStatusCode.Conflict)
        {
            throw CliException.AlreadyExists(
                $"There is a branch {name} already", $"choose another name, or: {Advice.Of($"branch reset {name}")}");
        }

        var wait = new Wait(deadline, $"branch {name}", $"The operator continues; to cancel: {Advice.Of($"branch delete {name}")}");
        var branch = await ForAsync(
            wait, name, b => IsReady(b) || (IsRefused(b) && b.Status is { VolumeId: null } or { Upgrade.Failure: not null }));
        if (!IsReady(branch))
        {
            if (branch.Status?.Upgrade?.Output is { } output)
            {
                Console.WriteLine(output.TrimEnd());
            }

            await api.DeleteAsync(DatabaseBranch.Plural, branch.Metadata);
            throw new CliException($"{name} is not created: {branch.Status!.Message!.TrimEnd('.')}.")
            {
                EarliestLsn = branch.Status.EarliestLsn,
            };
        }

        Console.WriteLine($"{name} is ready, as {spec.Parent ?? spec.Cluster} was at {branch.Status!.Lsn}");
        Console.WriteLine($"Its credentials are in Secret {branch.Status.SecretName}. Connect: {Advice.Of($"psql --branch {name}")}");
        if (spec.Backup == true)
        {
            await AwaitBackupAsync(name, isOn: true);
        }
    }

    public async Task SetBackupAsync(DatabaseBranch branch, bool isOn)
    {
        string name = branch.Name();
        RequireArchive(await ClusterOfAsync(branch), isOn);
        await api.PatchBranchAsync(name, new JsonObject { ["spec"] = new JsonObject { ["backup"] = isOn } });
        await AwaitBackupAsync(name, isOn);
    }

    /// <summary>A given script replaces the branch's; with null, the branch keeps its script.</summary>
    public async Task ResetAsync(DatabaseBranch branch, BranchScriptSpec? script)
    {
        string name = branch.Name();
        await RequireOriginAsync($"{name} cannot be reset", await ClusterOfAsync(branch), branch.Spec);
        string id = string.Create(CultureInfo.InvariantCulture, $"kubectl-{DateTime.UtcNow:yyyyMMdd-HHmmss}-{Guid.NewGuid():N}");
        var change = new JsonObject { ["reset"] = id };
        if (script is not null)
        {
            // The nulls remove a reference to a ConfigMap or a Secret that the earlier script may have had.
            change["script"] = new JsonObject
            {
                ["sql"] = script.Sql, ["database"] = script.Database, ["configMapKeyRef"] = null, ["secretKeyRef"] = null,
            };
        }

        await api.PatchBranchAsync(name, new JsonObject { ["spec"] = change });
        var wait = new Wait(deadline, $"branch {name} to be reset", () => WithdrawAsync(name, id));
        branch = await ForAsync(
            wait, name, b => b.Status?.Reset == id ? IsReady(b) || IsRefused(b) : b.Spec.Reset != id || IsRefused(b));
        if (branch.Status?.Reset != id)
        {
            throw branch.Spec.Reset == id
                ? new CliException($"{name} is not reset: {branch.Status!.Message!.TrimEnd('.')}. {await wait.Aftermath()}")
                : new CliException($"Somebody else has changed spec.reset of {name}", $"see kubectl get dbb {name} -o wide");
        }

        if (!IsReady(branch))
        {
            throw new CliException($"{name} is reset, and not ready: {branch.Status.Message}");
        }

        Console.WriteLine($"{name} is reset, as {branch.Spec.Parent ?? branch.Spec.Cluster} was at {branch.Status.Lsn}");
    }

    public async Task DeleteAsync(DatabaseBranch branch)
    {
        string name = branch.Name();
        await api.DeleteAsync(DatabaseBranch.Plural, branch.Metadata);
        await new Wait(deadline, $"branch {name} to be deleted", "The operator continues.").ForAsync(
            () => api.FindAsync<DatabaseBranch>(DatabaseBranch.Plural, name),
            b => b?.Uid() != branch.Uid(),
            b => b!.Status is { Phase: BranchPhases.Deleting, Message: { } message } ? message : "Waiting for the operator");
        Console.WriteLine($"{name} is deleted{(branch.Status?.Backup?.Url is { } url ? $"; its backup stays in {url}" : "")}");
    }

    public async Task DetachAsync(DatabaseBranch branch, string newName)
    {
        string name = branch.Name();
        if (branch.IsCrossNamespace())
        {
            throw new CliException($"{name} cannot be detached, because its cluster is in another namespace", "copy it with pg_dump.");
        }

        if ((await api.FindAsync<DatabaseCluster>(DatabaseCluster.Plural, newName))?.Spec.Bootstrap.Branch?.Name != name)
        {
            if (branch.Status is not { VolumeId: not null, Phase: not (BranchPhases.Failed or BranchPhases.Lost) })
            {
                throw new CliException($"{name} cannot be detached: {Progress(branch)}");
            }

            await NewClusterRestore.CreateAsync(api, await api.ClusterAsync(branch.ClusterName()), newName, branch);
        }

        string undo = $"to open the branch again: kubectl delete dbc {newName}";
        var wait = new Wait(deadline, $"{newName} to have all pages", $"The operator continues; run this command again, or {undo}");
        var cluster = await wait.ForClusterAsync(
            api, newName,
            c => c.Status?.Restore is { } restore ? restore.Copied && c.Is(ConditionTypes.Ready)
                : c.Condition(ConditionTypes.Degraded)?.Reason is "RestoreFailed" or "RestoreDiffers");
        if (cluster.Status!.Restore is null)
        {
            throw new CliException($"{name} is not detached: {cluster.Progress().TrimEnd('.')}. Run this command again, or {undo}");
        }

        branch = await api.BranchAsync(name);
        if (cluster.Status.Restore.VolumeId != branch.Status?.VolumeId)
        {
            throw new CliException($"{newName} was made from an earlier {name}, so this one is kept", "choose another name for --as.");
        }

        Console.WriteLine($"{newName} is ready, with all of {name}'s data");
        await DeleteAsync(branch);
        Console.WriteLine($"The passwords of {newName} are in its own Secrets. Connect: {Advice.Of($"psql {newName}")}");
        cluster.PrintHeld();
    }

    private static V1Condition? Ready(DatabaseBranch branch) =>
        branch.Status?.Conditions?.FirstOrDefault(c => c.Type == ConditionTypes.Ready && c.ObservedGeneration == branch.Generation());

    private static bool IsReady(DatabaseBranch branch) => Ready(branch)?.Status == "True";

    /// <summary>Whether the operator has refused the branch for a reason that waiting does not remove.</summary>
    private static bool IsRefused(DatabaseBranch branch) =>
        Ready(branch)?.Reason is "CreateFailed" or "ResetFailed" or "ScriptInvalid" or "ScriptsLost"
            or "NameTaken" or "NoGateway" or "NoCluster" or "NoArchive" or "VersionInvalid" or UpgradeStatus.FailedReason;

    private static bool IsBackedUp(DatabaseBranch branch) => branch.Status?.Backup is { State: not BranchBackupStatus.Stopped };

    private static void RequireArchive(DatabaseCluster? cluster, bool isBackedUp)
    {
        if (isBackedUp && cluster is { Spec.ObjectStore: null })
        {
            throw new CliException("A branch's backup needs the cluster's archive", $"first give {cluster.Name()} a spec.objectStore.");
        }
    }

    private static string Progress(DatabaseBranch branch) => branch.Status?.Message ?? "The operator has not reported on it yet";

    /// <summary>Null for a cluster in another namespace, where the user may have no right.</summary>
    private async Task<DatabaseCluster?> ClusterOfAsync(DatabaseBranch branch) =>
        branch.IsCrossNamespace() ? null : await api.ClusterAsync(branch.ClusterName());

    /// <summary>Fails at once if the branch's parent or snapshot is gone, because the operator would wait for it forever.</summary>
    private async Task RequireOriginAsync(string refusal, DatabaseCluster? cluster, DatabaseBranchSpec spec)
    {
        if (cluster is not null)
        {
            await new RestoreTarget(spec.Snapshot, null, null).CheckSnapshotAsync(api, cluster);
        }

        string? why = spec.Parent is null ? null : await api.FindAsync<DatabaseBranch>(DatabaseBranch.Plural, spec.Parent) switch
        {
            null or { Metadata.DeletionTimestamp: not null } => "was deleted; create another branch",
            { Status.Phase: BranchPhases.Expired } => "has expired; reset the parent first",
            { Status.Phase: BranchPhases.Lost } => "is lost; reset the parent first",
            _ => null,
        };
        if (why is not null)
        {
            throw new CliException($"{refusal}, because its parent {spec.Parent} {why}.");
        }
    }

    /// <summary>Waits until storage has the setting, not for the first base backup.</summary>
    private async Task AwaitBackupAsync(string name, bool isOn)
    {
        var wait = new Wait(deadline, $"the backup of branch {name}", $"The operator continues; see kubectl get dbb {name} -o wide");
        var branch = await ForAsync(wait, name, b => (isOn && b.Spec.Backup != true)
            || (b.Status?.ObservedGeneration == b.Generation() && (IsBackedUp(b) == isOn || Obstacle(b) is not null)));
        if (IsBackedUp(branch) != isOn)
        {
            throw new CliException($"The backup of {name} is not turned {(isOn ? "on" : "off")} yet: "
                + (Obstacle(branch) ?? "spec.backup was not kept; upgrade the operator and its CRDs"));
        }

        var backup = branch.Status?.Backup;
        Console.WriteLine(isOn
            ? $"{name} is backed up to {backup!.Url}{(backup.Message is { } message ? $", but {message}" : "")}"
            : $"{name} is not backed up{(backup?.Url is { } url ? $" any more; what is archived stays in {url}" : "")}");

        static string? Obstacle(DatabaseBranch branch) =>
            branch.Status?.Phase is BranchPhases.Expired or BranchPhases.Lost or BranchPhases.Failed ? branch.Status.Message
            : branch.Status?.Conditions?.FirstOrDefault(c => c.Reason is "UpdateFailed" or "NoArchive")?.Message;
    }

    private Task<DatabaseBranch> ForAsync(Wait wait, string name, Func<DatabaseBranch, bool> isDone) =>
        wait.ForAsync(
            () => api.BranchAsync(name), isDone,
            b => b.Status?.ObservedGeneration == b.Generation() ? Progress(b) : "Waiting for the operator");

    /// <summary>Withdraws a reset, which would otherwise discard data later, when nobody expects it any more.</summary>
    private async Task<string> WithdrawAsync(string name, string id)
    {
        using var limit = new Deadline(WithdrawalLimit, CancellationToken.None);
        var limited = api.Until(limit);
        try
        {
            var branch = await limited.BranchAsync(name);
            if (branch.Spec.Reset != id || branch.Status?.Reset == id || (branch.Status?.Next is not null && !IsRefused(branch)))
            {
                return $"The operator continues; see kubectl get dbb {name} -o wide";
            }

            var version = new JsonObject { ["resourceVersion"] = branch.ResourceVersion() };
            await limited.PatchBranchAsync(name, new JsonObject { ["metadata"] = version, ["spec"] = new JsonObject { ["reset"] = null } });
            return "The request is withdrawn.";
        }
        catch (CliException)
        {
            return $"The request could not be withdrawn and may still take effect; see kubectl get dbb {name} -o wide";
        }
    }
}

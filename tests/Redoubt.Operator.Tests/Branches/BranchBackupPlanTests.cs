using Grpc.Core;
using k8s.Models;
using Redoubt.Control.Branches;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Tests.Branches;

/// <summary><c>spec.backup</c> and <c>status.backup</c> of a branch.</summary>
public sealed class BranchBackupPlanTests
{
    [Fact]
    public void Without_an_archive_a_branch_says_so_and_is_not_reset()
    {
        var view = Wanted();
        view.Cluster!.Spec.ObjectStore = null;
        var plan = BranchPlanner.Plan(view);
        Assert.Equal((null, BranchPhases.Sleeping, "NoArchive"), (plan.Call, plan.Status!.Phase, plan.Status.Conditions![1].Reason));
        view.Branch.Spec = view.Branch.Spec with { Reset = "again" };
        plan = BranchPlanner.Plan(view);
        Assert.Equal((null, null, "NoArchive"), (plan.Call, plan.Status!.Next, plan.Status.Conditions![0].Reason));
    }

    [Fact]
    public void Storage_that_has_ignored_the_setting_is_asked_again_and_its_refusal_is_shown()
    {
        var view = Wanted();
        var call = Assert.IsType<StorageCall.SetBackup>(BranchPlanner.Plan(view).Call);
        Assert.Equal((true, ""), (call.Request.Backup, call.Request.LastScript));
        var status = BranchPlanner.Plan(view with { Result = new(call.Subject, StatusCode.FailedPrecondition, "upgrade") }).Status!;
        Assert.Equal((null, "Storage has not taken spec.backup yet: upgrade"), (status.Backup, status.Conditions![1].Message));
    }

    [Fact]
    public void A_branch_with_scripts_is_backed_up_only_with_the_last_one_named()
    {
        var view = Wanted();
        view.Branch.Status = view.Branch.Status! with { Scripts = 2 };
        Assert.Null(BranchPlanner.Plan(view).Call);
        view = view with { Secrets = [.. view.Secrets, Scripts(view, view.Branch.Status.VolumeId!)] };
        Assert.Equal("last", Assert.IsType<StorageCall.SetBackup>(BranchPlanner.Plan(view).Call).Request.LastScript);

        view.Branch.Spec = view.Branch.Spec with { Reset = "again", Script = new BranchScriptSpec { Sql = "SELECT" } };
        var trial = BranchPlanner.Plan(view).Steps.OfType<PlanStep.Create>().Select(s => s.Object).OfType<DatabaseBranch>().Single();
        Assert.Null(trial.Spec.Backup);
        trial.Status = new DatabaseBranchStatus { VolumeId = "trial", Scripts = 1, ScriptsDone = true };
        view = view with { Trial = trial };
        view.Branch.Status = BranchPlanner.Plan(view).Status!;
        view = view with { Secrets = [.. view.Secrets, Scripts(view, view.Branch.Status.Next!.VolumeId)] };
        var create = Assert.IsType<StorageCall.Create>(BranchPlanner.Plan(view).Call).Request;
        Assert.Equal((true, "last"), (create.Backup, create.LastScript));
    }

    [Fact]
    public void The_status_has_the_window_and_keeps_it_when_the_backup_stops_or_the_volume_is_lost()
    {
        var view = Wanted();
        var stored = view.Stored![0];
        stored.Backup = new BranchBackup { FromLsn = 0x100, ToLsn = 0x200, FromTime = 1, ToTime = 5_900_000 };
        var backup = (view.Branch.Status = BranchPlanner.Plan(view).Status!).Backup!;
        Assert.Equal(("restorable", "s3://backups/demo/branches/pr-1", "0/200"), (backup.State, backup.Url, backup.Lsn));
        Assert.Equal(("2000-01-01T00:00:01Z", "2000-01-01T00:00:05Z"), (backup.FromTime, backup.Time));
        stored.Backup.Problem = "the store is away";
        Assert.Equal("BackupFailing", BranchPlanner.Plan(view).Status!.Conditions![1].Reason);

        var stopped = backup with { State = BranchBackupStatus.Stopped, LagSeconds = null };
        Assert.Equal(stopped, BranchPlanner.Plan(view with { Stored = [] }).Status!.Backup);
        view.Branch.Spec = view.Branch.Spec with { Backup = null };
        Assert.False(Assert.IsType<StorageCall.SetBackup>(BranchPlanner.Plan(view).Call).Request.Backup);
        stored.Backup = null;
        Assert.Equal(stopped, BranchPlanner.Plan(view).Status!.Backup);
    }

    private static V1Secret Scripts(BranchView view, string volume) => BranchBuilder.Files(
        view.Branch,
        volume,
        new Dictionary<string, string>
        {
            [BranchBuilder.ScriptsKey] = new BranchScripts([new("first", "app", "SELECT"), new("last", "app", "SELECT")]).ToJson(),
        });

    private static BranchView Wanted()
    {
        var view = BranchPlannerTests.Idle();
        view.Cluster!.Spec.ObjectStore = new ArchiveSpec { Url = "s3://backups/demo" };
        view.Branch.Spec = view.Branch.Spec with { Backup = true };
        view.Stored![0].Name = "pr-1";
        return view;
    }
}

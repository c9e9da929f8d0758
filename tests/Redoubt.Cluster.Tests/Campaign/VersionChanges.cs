using System.Text.Json;

namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>Major upgrades under load, and their rollbacks. Each makes a new volume, and leaves a snapshot of the old one.</summary>
internal sealed class VersionChanges(Subject subject, BranchErrands branches, SnapshotErrands snapshots)
{
    private const int Newer = 18;
    private Mark? _beforeUpgrade;

    public bool CanUpgrade => subject.Spec.Postgres < Newer;

    public bool CanRollBack => subject.Plan.Has(Feature.Rollback) && subject.Spec.Rollback is not null;

    /// <summary>The clients go on, with the same ledger. The branches end, so they are read first.</summary>
    public async Task UpgradeAsync()
    {
        await branches.CheckAllAsync();
        var (old, least) = (subject.Spec, subject.Ledger.Acknowledged);
        var upgrading = subject.InsistAsync(
            "the upgrade", () => CanUpgrade ? subject.OnAsync("upgrade", "--postgres", $"{Newer}", "--force") : Task.CompletedTask);

        // What is acknowledged while the cluster still has its old volume must be in that volume's last snapshot.
        await Wait.UntilAsync(
            "the new volume",
            () =>
            {
                long[] acknowledged = subject.Ledger.Acknowledged;
                bool isOld = CanUpgrade;
                least = isOld ? acknowledged : least;
                return !isOld || upgrading.IsCompleted;
            },
            patience: 2 * Subject.CommandPatience);
        _beforeUpgrade = new Mark(old, subject.Ledger, least, subject.Ledger.Attempted);
        await upgrading;
        snapshots.Add(subject.Spec.Rollback!.Snapshot, _beforeUpgrade);
        branches.ForgetAll();
    }

    /// <summary>New clients go on from what the upgrade's snapshot has.</summary>
    public async Task RollBackAsync()
    {
        await branches.CheckAllAsync();
        await branches.DeleteAllAsync();
        await subject.Clients.FinishAsync();
        subject.Ledger.Close();
        var last = new Mark(subject.Spec, subject.Ledger, subject.Ledger.Acknowledged, subject.Ledger.Acknowledged);
        await subject.InsistAsync("the rollback", async () =>
        {
            Assert.True(subject.Spec.Volume == last.Volume, $"A failed rollback has left its volume. {await subject.DescribeAsync()}");
            var result = JsonElement.Parse(await subject.OnAsync("upgrade", "--rollback", "--force", "-o", "json"));
            snapshots.Add(result.GetProperty("keptSnapshot").GetString()!, last);
        });

        var seen = await subject.Gateway.ObserveAsync();
        _beforeUpgrade!.Judge(seen);
        await subject.GoOnFromAsync(seen);
    }
}

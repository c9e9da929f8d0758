using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Tests.Upgrades;

namespace Redoubt.Operator.Tests.Adoption;

/// <summary>With the policy <c>Delete</c>, a cluster still retains the claims that it has not adopted.</summary>
public sealed class RetainedClaimsTests
{
    private readonly UpgradeWorld _world = new(spec => spec.DeletionPolicy = "Delete");

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public void Retained_claims_that_were_not_opened_stay_if_an_archive_may_lack_their_WAL(bool hasArchive, int left)
    {
        _world.Change(spec => spec.ObjectStore = hasArchive ? new ArchiveSpec { Url = "s3://backups/demo" } : null);
        (_world.Cluster.Metadata.Uid, _world.Cluster.Status) = ($"{Guid.NewGuid()}", null);
        _world.Remove(o => o is V1Pod);
        Assert.Equal(left, ClaimsAfterDeletion().Length);
    }

    [Fact]
    public void A_cluster_that_is_still_adopting_retains_its_claims()
    {
        _world.Remove(o => o is V1Secret && o.Name() == Names.AppSecret("demo"));
        ComeBack();
        Assert.Equal(ClusterAdoption.Adopting, _world.Status.Phase);
        Assert.Single(ClaimsAfterDeletion());
    }

    [Fact]
    public void A_cluster_retains_the_later_volume_that_has_stopped_it()
    {
        _world.Change(spec => spec.Postgres.Version = 18);
        _world.RunTo(UpgradePhases.Pausing);
        ComeBack();
        Assert.Equal("RetainedVolumesDiffer", _world.Condition(ConditionTypes.Degraded)!.Reason);
        Assert.Equal(2, ClaimsAfterDeletion().Length);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(UpgradePhases.Pausing)]
    [InlineData(UpgradePhases.Switched)]
    public void An_adopted_cluster_deletes_its_claims(string? upgradePhase)
    {
        ComeBack();
        if (upgradePhase is not null)
        {
            _world.Change(spec => spec.Postgres.Version = 18);
            _world.RunTo(upgradePhase);
        }

        Assert.Empty(ClaimsAfterDeletion());
    }

    [Fact]
    public void A_cluster_that_never_started_deletes_the_claims_that_it_has_made()
    {
        _world.Change(spec => spec.ObjectStore = new() { Url = "s3://backups/demo" });
        _world.Status.Epoch = null;
        _world.Remove(o => o is V1Pod);
        Assert.Empty(ClaimsAfterDeletion());
    }

    private void ComeBack()
    {
        RecordTests.Save(_world.Cluster);
        _world.Cluster.Status = null;
        _world.Remove(o => o is V1Pod);
        _world.Settle(10);
    }

    private string[] ClaimsAfterDeletion()
    {
        _world.Cluster.Metadata.DeletionTimestamp = _world.Now;
        _world.Settle(12);
        return _world.NamesOf<V1PersistentVolumeClaim>();
    }
}

using k8s;
using k8s.Models;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Moves;
using Redoubt.Operator.Tests.Upgrades;

namespace Redoubt.Operator.Tests.Moves;

/// <summary>Claims of a backup, with higher numbers and without data, arrive beside those that have the copies.</summary>
public sealed class RestoredClaimTests
{
    private const string Proof = "redoubt.dev/member";

    private readonly CloudWorld _cloud = new();
    private readonly string[] _names;

    public RestoredClaimTests()
    {
        _names = World.NamesOf<V1PersistentVolumeClaim>();
        var isStuck = World.IsStuck;
        World.IsStuck = pod => isStuck(pod) || CopyDisks.NumberOf(pod.Name()) > 0;
    }

    private UpgradeWorld World => _cloud.World;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void They_stop_no_member_and_are_deleted(bool areMembersProven)
    {
        World.Round(writes: 0);
        World.Status.Segments = null;
        _cloud.Claims.FindAll(_ => !areMembersProven).ForEach(claim => claim.Annotations().Remove(Proof));

        Restore();
        World.Settle(10);

        Assert.Equal((0, "Ready"), (_cloud.MostAway, World.Status.Phase));
        Assert.Equal(_names, World.NamesOf<V1PersistentVolumeClaim>());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_kept_volume_starts_on_its_own_disks(bool wasRebuilt)
    {
        World.Change(spec => spec.Postgres.Version = 18);
        World.Settle();
        foreach (var claim in _cloud.Claims.Where(claim => wasRebuilt && _names.Contains(claim.Name())))
        {
            claim.Metadata.Uid += "-new";
            claim.Annotations().Remove(Proof);
        }

        World.Settle(10);
        Assert.Empty(World.NamesOf<V1Pod>().Intersect(_names));
        string[] before = World.NamesOf<V1PersistentVolumeClaim>();
        World.Made.Clear();

        Restore();
        World.Settle(10);

        Assert.Equal(_names, World.Made.Select(pod => pod.Name()));
        Assert.Equal(before, World.NamesOf<V1PersistentVolumeClaim>());
    }

    [Theory]
    [InlineData("gone 9", "gone 5", "a-storage-0")]
    [InlineData("gone 5", "gone 9", "a-storage-0-m1")]
    [InlineData("first 5", "gone 9", "a-storage-0")]
    [InlineData("first 9", "second 5", "a-storage-0-m1")]
    [InlineData("first 5", "first 5", "a-storage-0-m1")]
    [InlineData("", "nonsense", "a-storage-0-m1")]
    public void The_holder_is_proven_or_else_from_the_newest_backup(string first, string second, string holder)
    {
        V1PersistentVolumeClaim[] claims = [Claim("a-storage-0", "first", first), Claim("a-storage-0-m1", "second", second)];
        Assert.Equal(holder, CopyDisks.Of("a", 1, 1, claims, [])[0].Holder);
    }

    private V1PersistentVolumeClaim Claim(string name, string uid, string proof, int copy = 0)
    {
        var claim = KubernetesJson.Deserialize<V1PersistentVolumeClaim>(
            KubernetesJson.Serialize(_cloud.Claims.Single(each => each.Name() == _names[copy])));
        (claim.Metadata.Name, claim.Metadata.Uid, claim.Spec.VolumeName) = (name, uid, name);
        claim.SetAnnotation(Proof, proof);
        return claim;
    }

    private void Restore()
    {
        foreach (var (copy, name) in _names.Index())
        {
            World.Add(Claim($"{name}-m2", $"restored-{copy}", "gone 99", copy));
        }
    }
}

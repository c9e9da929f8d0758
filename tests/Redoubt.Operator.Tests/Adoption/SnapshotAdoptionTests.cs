using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;

namespace Redoubt.Operator.Tests.Adoption;

/// <summary>A DatabaseSnapshot never passes an orphan of its name off as a snapshot of now.</summary>
public sealed class SnapshotAdoptionTests
{
    private static readonly DateTime Created = new(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    [Theory]
    [InlineData(0, null, "adopted")]
    [InlineData(60, null, "waits")]
    [InlineData(60, "restored", "adopted")]
    [InlineData(60, "new", "taken")]
    public void An_orphan_is_adopted_only_with_the_cluster_or_when_asked(int minutesLater, string? record, string outcome)
    {
        var now = Created.AddMinutes(minutesLater);
        var cluster = new DatabaseCluster { Metadata = new V1ObjectMeta { Name = "shop", CreationTimestamp = Created }, Status = new() };
        var snapshot = new DatabaseSnapshot { Metadata = new V1ObjectMeta { Name = "before", Uid = "second", CreationTimestamp = now } };
        snapshot.Metadata.Annotations = record is null ? null : new Dictionary<string, string> { [RecordAnnotation.Key] = record };
        var volume = new VolumeLedger("volume", 1, []);
        var orphan = new StoredSnapshot("pin", Names.StoredSnapshotPrefix + "first", "before", 1, 1);

        var adoption = SnapshotAdoption.Of(snapshot, cluster, [], [(volume, orphan)], [snapshot], now);

        Assert.Equal(outcome, adoption switch { { Found: not null } => "adopted", { Refusal: not null } => "waits", _ => "taken" });
    }
}

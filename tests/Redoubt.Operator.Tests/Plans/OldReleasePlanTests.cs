using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Tests.Gateways;

namespace Redoubt.Operator.Tests.Plans;

public sealed class OldReleasePlanTests
{
    [Fact]
    public void No_pod_is_replaced_while_a_copy_runs_a_release_before_the_oldest()
    {
        var seen = Observations.Of("ready");
        seen = seen with { Options = seen.Options with { StorageImage = "redoubt:2" } };
        var reports = seen.Reports.ToDictionary();
        var copy = reports["demo-storage-1"];
        reports["demo-storage-1"] = copy with { Storage = copy.Storage! with { Holdings = null } };

        var plan = (seen with { Reports = reports }).Reconcile();

        Assert.Empty(plan.Acts());
        var degraded = Assert.Single(plan.Status!.Conditions!, condition => condition.Type == ConditionTypes.Degraded);
        Assert.Equal(OldReleasePlan.TooOld, degraded.Reason);
        Assert.StartsWith("demo-storage-1 runs a release before 0.4.0", degraded.Message, StringComparison.OrdinalIgnoreCase);
        Assert.NotEmpty(seen.Reconcile().Acts());
    }
}

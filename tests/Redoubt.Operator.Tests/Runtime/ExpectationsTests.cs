using Microsoft.Extensions.Time.Testing;
using Redoubt.Operator.Reconcile;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>How long a cluster is held back for caches that lack the operator's own writes.</summary>
public sealed class ExpectationsTests
{
    [Fact]
    public void The_last_write_of_a_slow_plan_is_waited_for_as_long_as_any()
    {
        var (time, key) = (new FakeTimeProvider(DateTimeOffset.UtcNow), new ObjectKey("default", "demo"));
        var expectations = new Expectations(time);
        expectations.Expect(key, () => true);
        time.Advance(Expectations.Patience * 2);
        expectations.Expect(key, () => false);

        time.Advance(Expectations.Patience);
        Assert.False(expectations.AreMet(key));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(expectations.AreMet(key));
    }
}

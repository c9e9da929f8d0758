using Microsoft.Extensions.Time.Testing;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>
/// Lets the time of the operator in an <see cref="OperatorHarness"/> pass without waiting for it. The API server's clock stays behind, so
/// new objects look as old as all that a test has skipped.
/// </summary>
internal static class PassingTime
{
    /// <summary>The period of the operator's loop that polls the pods.</summary>
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(250);

    /// <summary>Skips the pause between two polls of a pod, and that after a first refusal. Neither is longer than three seconds.</summary>
    public static void SkipPause(this OperatorHarness harness) => harness.Clock.Skip(TimeSpan.FromSeconds(3));

    /// <summary>Lets a span pass in rounds. The operator finishes what is due in one round before the next begins.</summary>
    public static async Task PassAsync(this OperatorHarness harness, TimeSpan span)
    {
        for (var end = harness.Clock.GetUtcNow() + span; harness.Clock.GetUtcNow() < end;)
        {
            harness.Clock.Skip(Round);
            await Wait.UntilAsync("the operator to be idle", () => harness.IsIdle);
        }
    }

    /// <summary>Gives the operator a span in which to do what it must not do, and has it plan once more at the end.</summary>
    public static async Task ObserveAsync(this OperatorHarness harness, TimeSpan span)
    {
        await harness.PassAsync(span);
        await harness.ReplanAsync();
    }

    /// <summary>Changes a label of a node, which has every cluster planned again, and waits for that.</summary>
    public static Task ReplanAsync(this OperatorHarness harness, int clusters = 1)
    {
        var plans = harness.Metrics.ReconcileSeconds;
        long before = plans.Count;
        harness.Registry.Change(
            BuiltInTypes.Nodes, "", "w1", node => node.Child("metadata").Child("labels")["round"] = $"{Guid.NewGuid():N}");
        return Wait.UntilAsync("a plan of every cluster", () => plans.Count >= before + clusters && harness.IsIdle, () => plans.Count);
    }

    /// <summary>Waits while a manual clock moves. It moves only while the operator is idle, so a slow machine makes nothing late.</summary>
    public static Task AdvanceUntilAsync(this OperatorHarness harness, TimeSpan step, Func<bool> condition, Func<string> what) =>
        harness.UntilAsync(
            () =>
            {
                bool holds = condition();
                if (!holds && harness.IsIdle)
                {
                    ((FakeTimeProvider)harness.Time).Advance(step);
                }

                return holds;
            },
            what);
}

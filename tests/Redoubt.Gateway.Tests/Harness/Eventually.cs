namespace Redoubt.Gateway.Tests.Harness;

/// <summary>Waiting for conditions.</summary>
internal static class Eventually
{
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(90);

    public static Task TrueAsync(Func<bool> condition) => TrueAsync(() => Task.FromResult(condition()));

    public static async Task TrueAsync(Func<Task<bool>> condition)
    {
        for (long end = Environment.TickCount64 + (long)Deadline.TotalMilliseconds; !await condition(); await Task.Delay(5))
        {
            Assert.True(Environment.TickCount64 < end, "The condition did not become true.");
        }
    }
}

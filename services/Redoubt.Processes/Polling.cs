using System.Diagnostics;

namespace Redoubt;

/// <summary>Waits for a condition that nothing signals. The condition is checked at once, and a last time after the timeout.</summary>
public static class Polling
{
    /// <returns>False if the condition still does not hold after the timeout.</returns>
    public static async Task<bool> UntilAsync(
        Func<Task<bool>> condition, TimeSpan interval, TimeSpan timeout, CancellationToken cancellation)
    {
        long began = Stopwatch.GetTimestamp();
        while (!await condition())
        {
            if (Stopwatch.GetElapsedTime(began) >= timeout)
            {
                return false;
            }

            await Task.Delay(interval, cancellation);
        }

        return true;
    }

    /// <returns>False if the condition still does not hold after the timeout.</returns>
    public static Task<bool> UntilAsync(Func<bool> condition, TimeSpan interval, TimeSpan timeout, CancellationToken cancellation) =>
        UntilAsync(() => Task.FromResult(condition()), interval, timeout, cancellation);
}

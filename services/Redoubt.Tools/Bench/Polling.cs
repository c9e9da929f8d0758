using System.Diagnostics;

namespace Redoubt.Tools.Bench;

/// <summary>Waits for a condition. A benchmark that times the wait has the interval as its resolution.</summary>
internal static class Polling
{
    /// <exception cref="CliException">With <paramref name="failure"/>: the deadline has passed.</exception>
    public static async Task UntilAsync(
        Func<Task<bool>> condition, int intervalMs, TimeSpan deadline, string failure, CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();
        while (!await condition())
        {
            if (clock.Elapsed > deadline)
            {
                throw new CliException(failure);
            }

            await Task.Delay(intervalMs, cancellation);
        }
    }
}

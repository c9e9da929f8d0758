using System.Diagnostics;

namespace Redoubt.Shared;

/// <summary>
/// The one way for a test to wait. A wait fails when its subject shows no progress for the patience, which is counted on the
/// <see cref="FairClock"/>: a busy or stalled machine makes a test slower, and does not fail it.
/// </summary>
/// <remarks>
/// Common parameters. <c>what</c> completes "waited in vain for …". <c>progress</c> gives a value with value equality, such as an LSN, a
/// count or a phase; each new value starts the patience again. <c>patience</c> replaces <see cref="Patience"/> for a subject that is
/// silent for longer. <c>describe</c> adds the subject's state to the failure. Every wait throws <see cref="TimeoutException"/>.
/// </remarks>
internal static class Wait
{
    /// <summary>How long a subject may show no progress.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    /// <summary>Observes until an observation is the wanted one, and returns that.</summary>
    public static async Task<T> ForAsync<T>(
        string what, Func<Task<T>> observe, Func<T, bool> done, Func<T, object?>? progress = null, TimeSpan? patience = null,
        Func<Task<string>>? describe = null)
    {
        var stall = new StallDetector(patience ?? Patience, FairClock.Now);
        long began = Stopwatch.GetTimestamp();
        while (true)
        {
            long asked = Stopwatch.GetTimestamp();
            var now = FairClock.Now;
            var observing = observe();
            var observed = observing.IsCompleted ? await observing : await ForAsync(what, observing, patience, describe);
            if (done(observed))
            {
                return observed;
            }

            if (stall.Look(now, progress?.Invoke(observed)) is { } reason)
            {
                throw await FailureAsync(what, reason, describe);
            }

            await Task.Delay(Pause(began, asked), TestContext.Current.CancellationToken);
        }
    }

    /// <summary>Asks until the condition holds.</summary>
    public static Task UntilAsync(
        string what, Func<Task<bool>> condition, Func<object?>? progress = null, TimeSpan? patience = null,
        Func<Task<string>>? describe = null) =>
        ForAsync(what, condition, holds => holds, _ => progress?.Invoke(), patience, describe);

    /// <summary>Asks until the condition holds.</summary>
    public static Task UntilAsync(
        string what, Func<bool> condition, Func<object?>? progress = null, TimeSpan? patience = null,
        Func<Task<string>>? describe = null) =>
        UntilAsync(what, () => Task.FromResult(condition()), progress, patience, describe);

    /// <summary>Blocks the thread until the condition holds.</summary>
    public static void Until(string what, Func<bool> condition, Func<object?>? progress = null, TimeSpan? patience = null)
    {
        var stall = new StallDetector(patience ?? Patience, FairClock.Now);
        long began = Stopwatch.GetTimestamp();
        for (var (asked, now) = (began, FairClock.Now); !condition(); (asked, now) = (Stopwatch.GetTimestamp(), FairClock.Now))
        {
            if (stall.Look(now, progress?.Invoke()) is { } reason)
            {
                throw new TimeoutException($"Waited in vain for {what}: {reason}.");
            }

            TestContext.Current.CancellationToken.ThrowIfCancellationRequested();
            Thread.Sleep(Pause(began, asked));
        }
    }

    /// <summary>Waits for a task, and throws what it throws.</summary>
    public static async Task ForAsync(
        string what, Task task, TimeSpan? patience = null, Func<Task<string>>? describe = null, Func<object?>? progress = null)
    {
        var stall = new StallDetector(patience ?? Patience, FairClock.Now);
        while (!task.IsCompleted)
        {
            if (stall.Look(FairClock.Now, progress?.Invoke()) is { } reason)
            {
                throw await FailureAsync(what, reason, describe);
            }

            TestContext.Current.CancellationToken.ThrowIfCancellationRequested();
            await AtMostAsync(task, 500);
        }

        await task;
    }

    /// <summary>Pauses until a task has ended, however it does, or the time has passed.</summary>
    public static async Task AtMostAsync(Task task, int milliseconds) =>
        await task.WaitAsync(TimeSpan.FromMilliseconds(milliseconds)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Waits for a task's result, and throws what it throws.</summary>
    public static async Task<T> ForAsync<T>(
        string what, Task<T> task, TimeSpan? patience = null, Func<Task<string>>? describe = null, Func<object?>? progress = null)
    {
        await ForAsync(what, (Task)task, patience, describe, progress);
        return await task;
    }

    /// <summary>A token for a call that takes one. It is cancelled when the patience has passed.</summary>
    public static CancellationToken Token(TimeSpan? patience = null)
    {
        var source = new CancellationTokenSource();
        _ = CancelAsync(FairClock.Now + (patience ?? Patience));
        return source.Token;

        async Task CancelAsync(TimeSpan end)
        {
            while (end - FairClock.Now is { Ticks: > 0 } left)
            {
                await Task.Delay(left + TimeSpan.FromMilliseconds(50));
            }

            await source.CancelAsync();
        }
    }

    /// <summary>Grows with the wait's age and with what an observation costs, so that polling takes little CPU from the subject.</summary>
    private static TimeSpan Pause(long began, long asked)
    {
        double age = Stopwatch.GetElapsedTime(began).TotalMilliseconds, cost = Stopwatch.GetElapsedTime(asked).TotalMilliseconds;
        return TimeSpan.FromMilliseconds(Math.Clamp(Math.Max(Math.Min(age / 20, 100), cost * (age < 1000 ? 1 : 4)), 2, 1000));
    }

    private static async Task<TimeoutException> FailureAsync(string what, string reason, Func<Task<string>>? describe) =>
        new($"Waited in vain for {what}: {reason}.{(describe is null ? "" : "\n" + await describe())}");
}

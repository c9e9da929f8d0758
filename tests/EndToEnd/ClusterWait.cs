using System.Diagnostics;
using k8s.Autorest;
using Npgsql;

namespace Redoubt.EndToEnd;

/// <summary>The shared <see cref="Wait"/> for a subject that is reached through Kubernetes, where the way there may be broken.</summary>
internal static class ClusterWait
{
    /// <summary>Longer than the back-offs of Kubernetes, in which nothing shows: kube-proxy's alone takes up to a minute.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    /// <summary>The API server takes the CPU time for its answers from the subject.</summary>
    private static readonly TimeSpan LeastPause = TimeSpan.FromMilliseconds(250);

    /// <summary>Asks until the condition holds. An error on the way counts as "not yet", and the last one is part of the failure.</summary>
    public static Task UntilAsync(
        string what, Func<Task<bool>> condition, Func<Task<string>> describe, Func<object?>? progress = null, TimeSpan? patience = null)
    {
        Exception? last = null;
        long? answered = null;
        return Wait.UntilAsync(what, HoldsAsync, progress, patience ?? Patience, DescribeAsync);

        async Task<bool> HoldsAsync()
        {
            if (answered is { } then && Stopwatch.GetElapsedTime(then) < LeastPause)
            {
                return false;
            }

            try
            {
                return await condition();
            }
            catch (Exception e) when (IsOnTheWay(e))
            {
                last = e;
                return false;
            }
            finally
            {
                answered = Stopwatch.GetTimestamp();
            }
        }

        async Task<string> DescribeAsync()
        {
            string error = last is null ? "" : $"The last error: {last.Message}\n";
            try
            {
                return error + await describe();
            }
            catch (Exception e) when (IsOnTheWay(e))
            {
                return $"{error}The state cannot be read: {e.Message}";
            }
        }
    }

    private static bool IsOnTheWay(Exception e) =>
        e is HttpOperationException or HttpRequestException or IOException or NpgsqlException or TaskCanceledException;
}

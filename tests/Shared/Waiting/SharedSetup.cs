namespace Redoubt.Shared;

/// <summary>Starts what several tests share, such as a template or a server, apart from the test that happens to ask first.</summary>
internal static class SharedSetup
{
    /// <summary>Runs the work outside the test's context: the test's cancellation does not end it.</summary>
    public static Task<T> RunAsync<T>(Func<Task<T>> work)
    {
        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(work);
        }
    }
}

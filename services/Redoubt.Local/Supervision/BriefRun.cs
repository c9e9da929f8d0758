using Redoubt.Local.Clusters;

namespace Redoubt.Local.Supervision;

/// <summary>Runs a cluster inside a command, for as long as one piece of work takes.</summary>
internal static class BriefRun
{
    /// <summary>The work begins before the primary is ready, and can use the control socket.</summary>
    public static async Task<T> RunAsync<T>(ClusterSpec spec, ClusterPaths paths, Func<Task<T>> work, CancellationToken cancellation)
    {
        await Prerequisites.PrepareAsync(spec, paths, Console.Error.WriteLine, cancellation);
        await using var supervisor = await Supervisor.StartAsync(LocalAuth.AtStart(spec), paths, _ => { }, cancellation);
        await using var control = new ControlServer(supervisor, paths.ControlSocket);
        return await work();
    }
}

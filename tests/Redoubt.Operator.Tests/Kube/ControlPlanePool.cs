using System.Collections.Concurrent;
using Redoubt.Operator.Tests.Kube;

[assembly: AssemblyFixture(typeof(ControlPlanePool))]

namespace Redoubt.Operator.Tests.Kube;

/// <summary>The suite's API servers. A start costs several CPU seconds, so there are only as many as tests need at once.</summary>
public sealed class ControlPlanePool : IDisposable
{
    private static readonly Shelf Installed = new(new(Math.Clamp(Environment.ProcessorCount, 2, 4)), []);
    private static readonly Shelf Empty = new(new(1), []);

    public ControlPlanePool()
    {
        // Registry blocks its thread, and the pool would add only one thread a second.
        ThreadPool.GetMinThreads(out int workers, out int completions);
        ThreadPool.SetMinThreads(workers + 12, completions);
    }

    public void Dispose()
    {
        foreach (var plane in Installed.Idle.Concat(Empty.Idle))
        {
            plane.Dispose();
        }
    }

    /// <summary>An API server for the caller alone, until <see cref="ReturnAsync"/>.</summary>
    internal static async Task<ControlPlane> RentAsync(bool isInstalled)
    {
        var shelf = isInstalled ? Installed : Empty;
        await shelf.Free.WaitAsync();
        if (shelf.Idle.TryPop(out var plane))
        {
            return plane;
        }

        return await SharedSetup.RunAsync(async () =>
        {
            var started = new ControlPlane(isInstalled);
            await OrDiscardAsync(started, shelf, started.StartAsync());
            return started;
        });
    }

    internal static async Task ReturnAsync(ControlPlane plane)
    {
        var shelf = plane.IsInstalled ? Installed : Empty;
        await OrDiscardAsync(plane, shelf, plane.ResetAsync());
        shelf.Idle.Push(plane);
        shelf.Free.Release();
    }

    private static async Task OrDiscardAsync(ControlPlane plane, Shelf shelf, Task step)
    {
        try
        {
            await step;
        }
        catch
        {
            shelf.Free.Release();
            plane.Dispose();
            throw;
        }
    }

    private sealed record Shelf(SemaphoreSlim Free, ConcurrentStack<ControlPlane> Idle);
}

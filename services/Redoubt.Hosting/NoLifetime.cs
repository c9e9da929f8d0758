using Microsoft.Extensions.Hosting;

namespace Redoubt.Hosting;

/// <summary>A host lifetime that handles no signals. The program handles them itself, and stops its own work first.</summary>
public sealed class NoLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}

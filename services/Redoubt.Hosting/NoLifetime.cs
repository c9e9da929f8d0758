using Microsoft.Extensions.Hosting;

namespace Redoubt.Hosting;

/// <summary>The web host takes no signals: the program does, and stops its own work first.</summary>
public sealed class NoLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}

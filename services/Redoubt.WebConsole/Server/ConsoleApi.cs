using Redoubt.WebConsole.Model;

namespace Redoubt.WebConsole.Server;

internal sealed class ConsoleApi(IConsoleSource source) : IAsyncDisposable
{
    public void WarmUp() => _ = source.ReadClusterAsync(CancellationToken.None);

    public Task StopAsync() => Task.CompletedTask;

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}

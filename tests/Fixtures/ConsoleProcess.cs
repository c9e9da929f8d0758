using System.Diagnostics;
using Redoubt.Local.Toolchain;

namespace Redoubt.Shared;

/// <summary><c>./redoubt console</c>, as a process of its own.</summary>
internal sealed class ConsoleProcess(Process process, string url) : IAsyncDisposable
{
    /// <summary>Its first line.</summary>
    public string Url => url;

    public static async Task<ConsoleProcess> StartAsync(params string[] options)
    {
        var process = Process.Start(
            new ProcessStartInfo(RepositoryLayout.DotnetHost, [RepositoryLayout.Service("Redoubt.Cli") + ".dll", "console", .. options])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                Environment = { ["REDOUBT_HOME"] = RepositoryLayout.Home, ["REDOUBT_ROOT"] = RepositoryLayout.Root },
            })!;
        return new ConsoleProcess(
            process,
            await Wait.ForAsync("the console's address", process.StandardOutput.ReadLineAsync())
            ?? throw new InvalidOperationException(await process.StandardError.ReadToEndAsync()));
    }

    /// <summary>Sends SIGTERM.</summary>
    /// <returns>Its exit status, and all that it has written but the first line.</returns>
    public async Task<(int Status, string Said)> StopAsync()
    {
        if (!process.HasExited)
        {
            await Tool.RunAsync("sh", ["-c", $"kill {process.Id}"]);
        }

        await Wait.ForAsync("the console to end", process.WaitForExitAsync());
        return (process.ExitCode, await process.StandardOutput.ReadToEndAsync() + await process.StandardError.ReadToEndAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        process.Dispose();
    }
}

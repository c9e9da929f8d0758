using Redoubt.Local.Children;

namespace Redoubt.Cli.Tests;

/// <summary>A process that keeps exiting is reported with its own last sentence.</summary>
public sealed class ExitReasonTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-exits-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("echo first; echo no disk; exit 1", "no disk", 2)]
    [InlineData("echo bad setting; exit 2", "bad setting", 0)]
    [InlineData("echo '2026-01-31 12:00:00.000 fail: A[24] no disk'; echo '2026-01-31 12:00:00.001 info: A[1] bye'; exit 1", "no disk", 2)]
    [InlineData("""echo '{"LogLevel":"Critical","Message":"no disk"}'; exit 1""", "no disk", 2)]
    [InlineData("echo please report it; echo '   at A.B()'; echo '--- End of stack trace ---'; exit 1", "please report it", 2)]
    [InlineData("echo unrelated; kill -9 $$", "killed by signal 9", 2)]
    [InlineData("exit 7", "exited with status 7", 2)]
    public async Task Failure_is_the_last_sentence(string script, string reason, int restarts)
    {
        using var log = new LogFile(Path.Combine(_folder, "log"));
        var definition = new ManagedProcess.Definition(
            "test", "storage", null, _folder, "", null, "/bin/sh", ["-c", $"exec >&2; {script}"], new Dictionary<string, string>());
        var process = new ManagedProcess(definition, new Spawner(), log);
        await process.StartAsync();
        try
        {
            Assert.Equal(reason, await Wait.ForAsync("a failure", () => Task.FromResult(process.Failure), failure => failure is not null));
            Assert.InRange(process.Restarts, restarts, restarts == 0 ? 0 : int.MaxValue);
        }
        finally
        {
            await process.KillAsync(stay: true, wipe: false);
        }

        Assert.Equal((null, null), (process.Failure, process.Problem));
    }
}

using System.Diagnostics;
using Redoubt.Compute.Postgres;

namespace Redoubt.Compute.Upgrades;

/// <summary>
/// Ends all processes in the scratch folder when it is disposed, or when the agent dies. pg_ctl detaches the servers that it starts, so
/// no parent-death signal reaches them. The guard is a detached shell that waits for the end of a pipe from the agent.
/// </summary>
internal sealed class OrphanGuard : IAsyncDisposable
{
    /// <summary>Servers work in their data directories, and get SIGQUIT first so that they free their shared memory.</summary>
    private const string Script = """
        read -r line
        round=0 found=yes
        while [ $found ] && [ $round -lt 50 ]; do
          found= round=$((round + 1)) signal=QUIT
          [ $round -gt 20 ] && signal=KILL
          for p in /proc/[0-9]*; do
            if [ "$p/cwd" -ef "$1" ]; then kill -s KILL "${p#/proc/}" && found=yes
            elif [ "$p/cwd" -ef "$1/old" ] || [ "$p/cwd" -ef "$1/new" ]; then kill -s $signal "${p#/proc/}" && found=yes
            fi
          done 2>/dev/null
          [ $found ] && sleep 0.1
        done
        """;

    private readonly Process _process;
    private readonly Stream _pipe;
    private readonly CancellationTokenRegistration _cancelled;

    /// <param name="scratch">The folder, which must exist already.</param>
    public OrphanGuard(ScratchFolder scratch, CancellationToken cancellation)
    {
        string[] arguments = ["--fork", .. scratch.Account.Prefix(), "sh", "-c", Script, "redoubt-upgrade-guard", scratch.Root];
        var start = new ProcessStartInfo("setsid", arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            WorkingDirectory = "/",
        };
        PostgresServer.SetEnvironment(start, new Dictionary<string, string>());
        _process = Process.Start(start)!;
        _pipe = _process.StandardInput.BaseStream;
        _cancelled = cancellation.Register(_pipe.Dispose);
    }

    public async ValueTask DisposeAsync()
    {
        await _cancelled.DisposeAsync();
        await _pipe.DisposeAsync();
        await _process.StandardOutput.ReadToEndAsync();
        _process.Dispose();
    }
}

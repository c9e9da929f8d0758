using System.Diagnostics;
using Redoubt.Compute.Configuration;
using Redoubt.Processes;

namespace Redoubt.Compute.Postgres;

/// <summary>One run of the postmaster. It is started by, and dies with, a thread that does nothing but wait for it.</summary>
public sealed class PostgresServer
{
    private readonly TaskCompletionSource<int> _exited = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<int> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private PostgresServer(ILogger? log, RoutineMessages routine, ServerStatus? status) =>
        Output = new ServerOutput(log) { Routine = routine, FeatureDisabled = status is null ? null : status.NoteDisabled };

    /// <summary>The postmaster.</summary>
    public int Pid { get; private set; }

    /// <summary>Completes with its exit status.</summary>
    public Task<int> Exited => _exited.Task;

    /// <summary>What it says.</summary>
    public ServerOutput Output { get; }

    /// <summary>Starts postgres on a data directory.</summary>
    /// <param name="options">Settings.</param>
    /// <param name="account">Whom it runs as.</param>
    /// <param name="files">What is around the data directory; the server's environment has the variables of the shim.</param>
    /// <param name="log">Where its messages become entries; null: they go to standard error as they are.</param>
    /// <param name="switches">Further arguments.</param>
    /// <param name="status">Learns of the features that pgshim turns off.</param>
    public static async Task<PostgresServer> StartAsync(ComputeOptions options, OsAccount account, ServerFiles files, ILogger? log, IEnumerable<string>? switches = null, ServerStatus? status = null)
    {
        // setsid: a process group of its own, so that a terminal's Ctrl-C goes to the agent alone, which then stops it in order.
        List<string> command = ["setsid", .. account.Prefix(diesWithUs: true), Path.Combine(options.PgBin, "postgres"), "-D", options.PgData, .. Parameters.OnCommandLine, .. switches ?? []];
        var start = new ProcessStartInfo(command[0], command.Skip(1)) { WorkingDirectory = options.PgData, UseShellExecute = false, RedirectStandardError = true };
        SetEnvironment(start, files.Environment);
        options.Extensions.AddTo(start.Environment);
        files.LogPipes?.Make(account);
        var server = new PostgresServer(log, files.Routine, status);
        new Thread(() => server.Run(start, files.LogPipes)) { Name = "postgres", IsBackground = true }.Start();
        server.Pid = await server._started.Task.ConfigureAwait(false);
        return server;
    }

    /// <summary>Gives PostgreSQL the agent's environment without the agent's settings, and these variables.</summary>
    internal static void SetEnvironment(ProcessStartInfo start, IReadOnlyDictionary<string, string> environment)
    {
        start.Environment.Remove("LD_PRELOAD");
        foreach (string name in start.Environment.Keys.Where(k => k.StartsWith("REDOUBT_", StringComparison.Ordinal) || k.StartsWith("DOTNET", StringComparison.Ordinal)).ToArray())
        {
            start.Environment.Remove(name);
        }

        // The child is another user. Its libpq gives TLS up if it may not look for a certificate in root's home.
        if (Environment.IsPrivilegedProcess)
        {
            start.Environment.Remove("HOME");
        }

        SystemAuthorities.GiveTo(start.Environment);
        foreach (var (name, value) in environment)
        {
            start.Environment[name] = value;
        }

        Preload.AllowSpaces(start.Environment);
    }

    /// <summary>Fast shutdown: ends sessions, writes a checkpoint, whose flush waits for the quorum.</summary>
    public void StopFast() => ProcessTree.Signal(Pid, ProcessTree.Interrupt);

    /// <summary>Immediate shutdown: no checkpoint, but it frees its shared memory, which <see cref="Kill"/> does not.</summary>
    public void StopImmediately()
    {
        if (!_exited.Task.IsCompleted)
        {
            ProcessTree.Signal(Pid, ProcessTree.Quit);
        }
    }

    /// <summary>Makes it read its configuration again.</summary>
    public void Reload() => ProcessTree.Signal(Pid, ProcessTree.Hangup);

    /// <summary>Kills it and all its children at once.</summary>
    public void Kill()
    {
        if (!_exited.Task.IsCompleted)
        {
            ProcessTree.BeginKill(Pid);
        }
    }

    private void Run(ProcessStartInfo start, LogPipes? pipes)
    {
        try
        {
            using var process = Process.Start(start)!;
            _started.SetResult(process.Id);
            Output.Follow(process.StandardError.BaseStream, pipes);
            process.WaitForExit();
            pipes?.Release();
            Output.WaitForEnd(isClean: process.ExitCode == 0);
            _exited.SetResult(process.ExitCode);
        }
        catch (Exception e)
        {
            _started.TrySetException(e);
            _exited.TrySetResult(-1);
        }
    }
}

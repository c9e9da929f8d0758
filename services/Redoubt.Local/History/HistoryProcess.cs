using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Redoubt.Control.Environments;
using Redoubt.Control.History;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Local.History;

/// <summary>Runs a history command of a local cluster in the compute's program, which writes the result itself.</summary>
internal static class HistoryProcess
{
    /// <summary>A scratch folder is named <c>history.PID</c>, after the command's process ID.</summary>
    private const string ScratchPrefix = "history.";

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(20);

    /// <summary>How to start the command's process. The supervisor calls this.</summary>
    /// <param name="primary">The cluster's primary, or a standby cluster's follower.</param>
    /// <param name="gateway">Null if the cluster has no gateway.</param>
    public static HistoryLaunch LaunchOf(ManagedProcess.Definition primary, ManagedProcess.Definition? gateway)
    {
        var own = primary.Environment;
        string port = gateway is not null && primary.Role == ProcessRoles.Primary
            ? gateway.Environment[Variables.Listen].Split(':')[^1]
            : own[Variables.Port];
        string passwordFile = own.GetValueOrDefault(Variables.SuperuserPasswordFile, "");
        var live = new HistoryEnvironment
        {
            LiveHost = "127.0.0.1",
            LivePort = int.Parse(port, CultureInfo.InvariantCulture),
            LiveUser = "",
            LivePasswordFile = ClusterLogins.PasswordFileOf(passwordFile),
            LiveTlsDir = ClusterLogins.ProofFolderOf(ClusterLogins.PassFileOf(passwordFile)) ?? "",
            Database = own.GetValueOrDefault(Variables.AppDatabase, ""),
        };
        return new HistoryLaunch(primary.Program, ClusterDefinition.Merge(own, live.ToVariables()));
    }

    /// <summary>Returns the exit status. A process may run only one command at a time. Without streams it writes to the console.</summary>
    public static async Task<int> RunAsync(
        ClusterPaths paths, HistoryRequest request, (Stream Output, Stream Notes)? into, CancellationToken cancellation)
    {
        var launch = (await ControlClient.AskAsync(paths, new ControlRequest.History(), cancellation)).History!;
        RemoveAbandoned(paths);
        string scratch = Path.Combine(paths.Folder, $"{ScratchPrefix}{Environment.ProcessId}");

        // setsid lets the child survive a signal to this process group, so that it can clean up. Closing its input stops it.
        var start = new ProcessStartInfo("setsid", [launch.Program, HistoryEnvironment.Mode])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = into is not null,
            RedirectStandardError = into is not null,
            WorkingDirectory = "/",
        };
        foreach (var (name, value) in launch.Environment.Append(new(Variables.DataDir, scratch)))
        {
            start.Environment[name] = value;
        }

        request = request with
        {
            Command = CommandName.AsTyped("./redoubt history").Split(' ')[0],
            ClusterArguments = paths.Options(paths.TryLoad()?.Name ?? "demo"),
        };
        using var process = Process.Start(start)!;
        var copied = into is not var (output, notes) ? Task.CompletedTask : Task.WhenAll(
            process.StandardOutput.BaseStream.CopyToAsync(output, CancellationToken.None),
            process.StandardError.BaseStream.CopyToAsync(notes, CancellationToken.None));
        try
        {
            await SendAsync(process, request);
            await process.WaitForExitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await EndAsync(process);
        }
        finally
        {
            Remove(scratch);
        }

        await copied;
        if (process.ExitCode is < 0 or > CliException.WrongUsage)
        {
            throw new CliException(
                $"The command's process was killed or has crashed (status {process.ExitCode})",
                request.Writes ? $"{request.Advice("history")} shows whether the change was made." : "run the command again.");
        }

        return process.ExitCode;
    }

    private static async Task SendAsync(Process process, HistoryRequest request)
    {
        try
        {
            await process.StandardInput.WriteLineAsync(JsonSerializer.Serialize(request, HistoryJson.Default.HistoryRequest));
            await process.StandardInput.FlushAsync();
        }
        catch (IOException)
        {
            // The child has already exited, and has printed the reason.
        }
    }

    private static async Task EndAsync(Process process)
    {
        if (process.HasExited)
        {
            return;
        }

        await process.StandardInput.BaseStream.DisposeAsync();
        using var timeout = new CancellationTokenSource(StopTimeout);
        await process.WaitForExitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!process.HasExited)
        {
            ProcessTree.Kill(process.Id);
            await process.WaitForExitAsync();
        }
    }

    /// <summary>Removes the scratch folders that are left when a command and its child were both killed, or the machine stopped.</summary>
    private static void RemoveAbandoned(ClusterPaths paths)
    {
        foreach (string folder in Directory.GetDirectories(paths.Folder, ScratchPrefix + "*"))
        {
            if (int.TryParse(Path.GetExtension(folder).TrimStart('.'), NumberStyles.None, CultureInfo.InvariantCulture, out int pid)
                && !ProcessTree.IsAlive(pid))
            {
                Remove(folder);
            }
        }
    }

    private static void Remove(string scratch)
    {
        try
        {
            if (Directory.Exists(scratch))
            {
                ProcessTree.WaitUntilGone(ProcessTree.BeginKillIn(scratch, "postgres"));
                Directory.Delete(scratch, recursive: true);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Another command removes it too, or the next one will.
        }
    }
}

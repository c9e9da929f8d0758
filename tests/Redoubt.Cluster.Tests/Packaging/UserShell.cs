using System.Diagnostics;
using System.Text.RegularExpressions;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Cluster.Tests.Packaging;

/// <summary>A user's shell, which has the given variables and by default no others.</summary>
/// <param name="Folder">Its working directory.</param>
/// <param name="Variables">Its environment.</param>
/// <param name="User">Whom it runs as; null: as the test.</param>
internal sealed partial record UserShell(string Folder, IReadOnlyDictionary<string, string> Variables, OsAccount? User = null)
{
    /// <summary>Whether it has the test's own variables too.</summary>
    public bool Inherits { get; init; }

    public UserShell With(string name, string value) => this with
    {
        Variables = new Dictionary<string, string>(Variables) { [name] = value },
    };

    /// <summary>Runs commands up to the first that fails.</summary>
    public Task<ToolResult> TryAsync(string commands)
    {
        string[] words = Words(commands);
        return Tool.RunAsync(words[0], words[1..], Folder, cancellation: Wait.Token(TimeSpan.FromMinutes(15)));
    }

    /// <summary>Runs commands, all of which must succeed.</summary>
    /// <returns>Their output.</returns>
    public async Task<string> RunAsync(params IEnumerable<string> lines)
    {
        string commands = string.Join('\n', lines);
        var run = await TryAsync(commands);
        Assert.True(run.ExitCode == 0, $"{commands}\nended with {run.ExitCode}:\n{run.Output}\n{run.Error}");
        return run.Output;
    }

    /// <summary>Runs a command that must fail with one sentence.</summary>
    /// <returns>The sentence.</returns>
    public async Task<string> FailAsync(string command)
    {
        var run = await TryAsync(command);
        Assert.True(run.ExitCode == 1 && OneLine().IsMatch(run.Error), $"{command} ended with {run.ExitCode}:\n{run.Output}\n{run.Error}");
        return run.Error;
    }

    /// <summary>Starts one command in the foreground. The process is the command's own, and takes SIGINT as on a terminal.</summary>
    public Process Start(string command) => Process.Start(
        new ProcessStartInfo("env", ["--default-signal=INT", .. Words($"exec {command}")])
        {
            WorkingDirectory = Folder,
            RedirectStandardOutput = true,
        })!;

    [GeneratedRegex(@"^[^\n]+\n\z")]
    private static partial Regex OneLine();

    private string[] Words(string commands) =>
    [
        .. User?.Prefix() ?? [], "env", Inherits ? "--" : "-i", .. Variables.Select(v => $"{v.Key}={v.Value}"),
        "bash", "-eo", "pipefail", "-c", commands,
    ];
}

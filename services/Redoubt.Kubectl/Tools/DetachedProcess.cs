using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Redoubt.Kubectl.Tools;

/// <summary>
/// Runs a program in its own session, where Ctrl-C does not reach it, until this process closes a pipe or dies. .NET cannot call setsid
/// between fork and exec, so a second instance of the plugin calls it and hosts the program.
/// </summary>
internal static class DetachedProcess
{
    /// <summary>The first argument of the hosting instance.</summary>
    public const string Word = "__detach";

    /// <returns>The host, with the program's output redirected; closing its standard input ends both.</returns>
    public static Process Start(ProcessStartInfo program)
    {
        string self = Environment.ProcessPath!;
        string[] assembly = Path.GetFileName(self) == "dotnet" ? [Environment.GetCommandLineArgs()[0]] : [];
        return ChildProcess.Start(new ProcessStartInfo(self, [.. assembly, Word, program.FileName, .. program.ArgumentList])
        {
            RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true,
        });
    }

    public static async Task<int> HostAsync(string program, string[] arguments)
    {
        _ = SetSid();
        using var process = ChildProcess.Start(new ProcessStartInfo(program, arguments) { RedirectStandardInput = true });
        await Task.WhenAny(process.WaitForExitAsync(), Task.Run(() => Console.OpenStandardInput().CopyTo(Stream.Null)));
        process.Kill(entireProcessTree: true);
        await process.WaitForExitAsync();
        return process.ExitCode;
    }

    [DllImport("libc", EntryPoint = "setsid")]
    private static extern int SetSid();
}

using System.Diagnostics;

namespace Redoubt.Operator.Tests.Chart;

/// <summary>Programs that tests run.</summary>
internal static class Tools
{
    /// <summary>A program shows no progress, and the plugin's launcher may have to build it first.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    /// <summary>Path of the real helm.</summary>
    public static Task<string> HelmAsync(int major) => KubernetesPrograms.HelmAsync(major);

    /// <summary>Path of the real kubectl.</summary>
    public static Task<string> KubectlAsync() => KubernetesPrograms.RequireAsync("kubectl");

    public static async Task<(int ExitCode, string Output, string Errors)> RunAsync(string program, string folder, string? input, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = input is not null,
        };
        using var process = Process.Start(start)!;
        if (input is not null)
        {
            await process.StandardInput.WriteAsync(input);
            process.StandardInput.Close();
        }

        var output = process.StandardOutput.ReadToEndAsync();
        var errors = process.StandardError.ReadToEndAsync();
        try
        {
            await Wait.ForAsync($"{program} {string.Join(' ', arguments)}", process.WaitForExitAsync(), Patience);
        }
        catch
        {
            process.Kill(entireProcessTree: true);
            throw;
        }

        return (process.ExitCode, await output, await errors);
    }
}

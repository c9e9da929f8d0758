using System.Diagnostics;
using System.Globalization;
using Xunit.Runner.InProc.SystemConsole;

namespace Redoubt.EndToEnd;

/// <summary>
/// Without KUBECONFIG, starts the test cluster and runs the suite again inside its network, where Services and pods are reached as from a
/// pod. The cluster and all that the tests have started end with this process, however it ends.
/// </summary>
internal static class Program
{
    /// <summary>Tells the inner process the machine's network namespace.</summary>
    public const string OutsideVariable = "REDOUBT_E2E_OUTSIDE";

    private const int CannotRunHere = 3;
    private static readonly string[] RunsNoTest = ["-list", "-?", "-h", "-help", "--help", "-assemblyInfo"];

    /// <summary>Why this machine cannot run the test cluster; null when it can.</summary>
    public static string? Hindrance { get; private set; }

    private static async Task<int> Main(string[] arguments)
    {
        if (Environment.GetEnvironmentVariable("KUBECONFIG") is { Length: > 0 }
            || arguments.Intersect(RunsNoTest, StringComparer.OrdinalIgnoreCase).Any())
        {
            return await ConsoleRunner.Run(arguments);
        }

        Environment.SetEnvironmentVariable("KUBE_DIR", $"/tmp/redoubt-kube-{Guid.NewGuid().ToString("N")[..8]}");
        Environment.SetEnvironmentVariable("KUBE_OWNER", Environment.ProcessId.ToString(CultureInfo.InvariantCulture));
        Environment.SetEnvironmentVariable("KUBE_VOLUMES", "0");
        Environment.SetEnvironmentVariable(OutsideVariable, $"/proc/{Environment.ProcessId}/ns/net");

        // Standard output belongs to xUnit, whose runners parse it.
        using var up = Process.Start(new ProcessStartInfo("sh", ["-c", "exec \"$0\" up 2>&1", LocalCluster.Script])
        {
            RedirectStandardOutput = true,
        })!;
        string? last = null;
        while (await up.StandardOutput.ReadLineAsync() is { } line)
        {
            await Console.Error.WriteLineAsync(last = line);
        }

        await up.WaitForExitAsync();
        if (up.ExitCode == CannotRunHere)
        {
            Hindrance = last;
            return await ConsoleRunner.Run(arguments);
        }

        if (up.ExitCode != 0)
        {
            return 1;
        }

        string[] self = [Environment.ProcessPath!, .. IsHostedByDotnet ? [typeof(Program).Assembly.Location] : Array.Empty<string>()];
        using var suite = Process.Start(LocalCluster.Script, ["run", .. self, .. arguments]);
        await suite.WaitForExitAsync();
        await Tool.RunAsync(LocalCluster.Script, ["down"]);
        return suite.ExitCode;
    }

    private static bool IsHostedByDotnet => Path.GetFileName(Environment.ProcessPath) == "dotnet";
}

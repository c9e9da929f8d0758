using System.Diagnostics;
using System.Globalization;
using Redoubt.Local;
using Redoubt.Local.Toolchain;

namespace Redoubt.Tools;

/// <summary>Builds and runs services/Redoubt.Simulation, which references the services and so is no part of the command line.</summary>
internal static class Simulator
{
    public static async Task<int> RunAsync(int? seed, int? schedules, string profile, bool trace, CancellationToken cancellation)
    {
        string project = Path.Combine(RepositoryLayout.Root, "services", "Redoubt.Simulation");
        if (await RunProcessAsync(["build", project, "-c", "Release", "--nologo", "-v", "q", "-clp:NoSummary"], cancellation) != 0)
        {
            throw new CliException("The simulator does not build; the compiler's messages are above.");
        }

        return await RunProcessAsync(
            [
                Path.Combine(RepositoryLayout.BuildOutput(project), "Redoubt.Simulation.dll"),
                "--profile",
                profile,
                .. seed is { } s ? ["--seed", s.ToString(CultureInfo.InvariantCulture)] : Array.Empty<string>(),
                .. schedules is { } n ? ["--schedules", n.ToString(CultureInfo.InvariantCulture)] : Array.Empty<string>(),
                .. trace ? ["--trace"] : Array.Empty<string>(),
            ],
            cancellation);
    }

    private static async Task<int> RunProcessAsync(string[] arguments, CancellationToken cancellation)
    {
        using var process = Process.Start(new ProcessStartInfo(RepositoryLayout.DotnetHost, arguments))!;
        return await Tool.EndAsync(process, cancellation);
    }
}

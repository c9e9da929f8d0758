using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;

namespace Redoubt.Tools.Bench;

/// <summary>Runs the system's programs for a benchmark.</summary>
internal static class Programs
{
    /// <summary>Debian's packages, where the name differs.</summary>
    private static readonly Dictionary<string, string> Packages = new()
    {
        ["mkfs.ext4"] = "e2fsprogs",
        ["losetup"] = "mount",
        ["umount"] = "mount",
        ["ss"] = "iproute2",
    };

    /// <exception cref="CliException">It is not installed.</exception>
    public static string Require(string name) => Tool.Require(name, $"apt-get install {Packages.GetValueOrDefault(name, name)}");

    /// <summary>The bytes that folders take on disk.</summary>
    public static async Task<long> DiskUsageAsync(IEnumerable<string> folders, CancellationToken cancellation) =>
        await DiskUsage.OfAsync(folders, cancellation) ?? throw new CliException("du has printed no total.");

    /// <exception cref="CliException">It is not installed, or has failed.</exception>
    public static async Task<string> RunAsync(string name, string[] arguments, CancellationToken cancellation = default)
    {
        var result = await Tool.RunAsync(Require(name), arguments, cancellation: cancellation);
        string? fatal = result.Output.Split('\n').FirstOrDefault(line => line.StartsWith("FATAL", StringComparison.Ordinal));
        return result.ExitCode == 0
            ? result.Output.Trim()
            : throw new CliException($"{name} failed with status {result.ExitCode}: {fatal ?? result.LastLine}");
    }
}

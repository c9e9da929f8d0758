using System.Diagnostics;

namespace Redoubt.Shared;

/// <summary>Programs that tests need and Debian lacks: conda-forge's, installed once into the user's cache, else the PATH's.</summary>
internal static class CondaForge
{
    /// <summary>The folder that has the environments.</summary>
    public static string Cache => Path.Combine(
        Environment.GetEnvironmentVariable("XDG_CACHE_HOME")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache"),
        "redoubt");

    /// <summary>The path of a program; skips the test, with the reason, where there is neither the program nor micromamba.</summary>
    /// <param name="program">Its name.</param>
    /// <param name="environment">Name of the folder that the packages go to.</param>
    /// <param name="packages">As micromamba takes them.</param>
    public static async Task<string> RequireAsync(string program, string environment, params string[] packages)
    {
        string prefix = Path.Combine(Cache, environment), installed = prefix + ".installed";
        if (File.Exists(installed))
        {
            return Path.Combine(prefix, "bin", program);
        }

        if (OnPath("micromamba") is null)
        {
            Assert.SkipWhen(OnPath(program) is null, $"{program} is not installed, nor micromamba, which would fetch it from conda-forge");
            return OnPath(program)!;
        }

        // Suites run side by side: one installs, the others wait for it.
        const string Once = """
            [ -e "$0" ] || { p=$1; shift; rm -rf "$p"; micromamba create -y -q -p "$p" -c conda-forge "$@" && touch "$0"; }
            """;
        string folder = Directory.CreateDirectory(Path.GetDirectoryName(prefix)!).FullName;
        using var install = Process.Start("flock", [folder, "sh", "-c", Once, installed, prefix, .. packages]);
        await install.WaitForExitAsync();
        Assert.True(install.ExitCode == 0, $"micromamba could not install {string.Join(", ", packages)}");
        return Path.Combine(prefix, "bin", program);
    }

    public static string? OnPath(string program) =>
        Environment.GetEnvironmentVariable("PATH")!.Split(':').Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists);
}

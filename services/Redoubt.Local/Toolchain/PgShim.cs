namespace Redoubt.Local.Toolchain;

/// <summary>Builds services/pgshim with the machine's C compiler, once for each version of the source.</summary>
public static class PgShim
{
    /// <summary>Path of pgshim.so, built when it is older than its source. An installation has it built.</summary>
    /// <exception cref="CliException">There is no C compiler, or it refused the source.</exception>
    public static async Task<string> EnsureAsync(CancellationToken cancellation)
    {
        if (Installation.IsPresent)
        {
            return Path.Combine(Installation.Programs, "pgshim", "pgshim.so");
        }

        string folder = Path.Combine(RepositoryLayout.Root, "services", "pgshim");
        string[] sources = [.. Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)];
        string target = Path.Combine(RepositoryLayout.Home, "lib", "pgshim.so");
        if (File.Exists(target) && File.GetLastWriteTimeUtc(target) >= sources.Max(File.GetLastWriteTimeUtc))
        {
            return target;
        }

        string compiler = Tool.Find("cc") ?? Tool.Find("gcc") ?? Tool.Find("clang")
            ?? throw new CliException("No C compiler is installed, and pgshim needs one", "install it: apt-get install gcc libc6-dev");
        _ = UserFolders.Create(Path.GetDirectoryName(target)!);
        string temporary = $"{target}.{Path.GetRandomFileName()}";
        var built = await Tool.RunAsync(
            compiler,
            ["-O2", "-fPIC", "-shared", "-Wall", "-Werror", "-o", temporary, .. sources.Where(s => Path.GetExtension(s) == ".c"), "-ldl"],
            cancellation: cancellation);
        if (built.ExitCode != 0)
        {
            throw new CliException($"pgshim does not compile: {built.LastLine} (a missing header comes with: apt-get install libc6-dev linux-libc-dev)");
        }

        File.SetUnixFileMode(temporary, (UnixFileMode)0b111_101_101);
        File.Move(temporary, target, overwrite: true);
        return target;
    }
}

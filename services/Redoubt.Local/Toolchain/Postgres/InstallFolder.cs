namespace Redoubt.Local.Toolchain.Postgres;

/// <summary>
/// Installs one downloaded PostgreSQL build. Each attempt gets its own folder, which is never moved, because a conda environment has its
/// path compiled in. A symbolic link points to the attempt that succeeded.
/// </summary>
/// <param name="parent">Holds the attempts, the link and a lock file.</param>
internal sealed class InstallFolder(string parent, string name)
{
    /// <summary>EWOULDBLOCK, as .NET reports a file that another process has locked.</summary>
    private const int Locked = 11;

    private static readonly TimeSpan LockPause = TimeSpan.FromMilliseconds(100);

    private string Link => Path.Combine(parent, name);

    /// <summary>The folder of programs; null until an installation is complete, and after its parent was moved.</summary>
    public string? Bin => new FileInfo(Link).LinkTarget is { } prefix
        && PostgresFolders.HasServer(Path.Combine(prefix, "bin")) ? Path.Combine(prefix, "bin") : null;

    /// <summary>Installs unless that is done. Of concurrent callers one installs, and the others wait for it.</summary>
    /// <param name="install">Creates the folder that it is given, with <c>bin/postgres</c>.</param>
    /// <exception cref="CliException">The installation failed, and left nothing behind.</exception>
    public async Task<string> EnsureAsync(Func<string, Task> install, CancellationToken cancellation)
    {
        if (Bin is { } installed)
        {
            return installed;
        }

        try
        {
            await using var held = await LockAsync(cancellation);
            return Bin ?? await InstallAsync(install, cancellation);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(
                $"PostgreSQL cannot be installed in {parent} ({e.Message.TrimEnd('.')})", "set REDOUBT_HOME to a writable folder.");
        }
    }

    /// <summary>Keeps other commands from changing the installation, until the result is disposed.</summary>
    public async Task<FileStream> LockAsync(CancellationToken cancellation)
    {
        File.SetUnixFileMode(Directory.CreateDirectory(parent).FullName, (UnixFileMode)0b111_101_101);
        while (true)
        {
            try
            {
                return new FileStream(Link + ".lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
            }
            catch (IOException e) when (e.HResult == Locked)
            {
                await Task.Delay(LockPause, cancellation);
            }
        }
    }

    private async Task<string> InstallAsync(Func<string, Task> install, CancellationToken cancellation)
    {
        File.Delete(Link);
        DeleteAttempts();
        string prefix = $"{Link}.{Guid.NewGuid().ToString("N")[..8]}", bin = Path.Combine(prefix, "bin");
        try
        {
            await install(prefix);
            if (!PostgresFolders.HasServer(bin))
            {
                throw new CliException($"The download of {name} has no postgres and initdb", "install PostgreSQL, or set REDOUBT_PG_BIN.");
            }

            // PostgreSQL may run as another user, whatever the umask was.
            if (await Tool.RunAsync("chmod", ["-R", "a+rX", prefix], cancellation: cancellation) is { ExitCode: not 0 } failed)
            {
                throw new IOException(failed.LastLine);
            }

            File.CreateSymbolicLink(Link, prefix);
            return bin;
        }
        catch
        {
            DeleteAttempts();
            throw;
        }
    }

    private void DeleteAttempts()
    {
        foreach (string attempt in Directory.GetDirectories(parent, name + ".????????"))
        {
            try
            {
                Directory.Delete(attempt, recursive: true);
            }
            catch (IOException)
            {
                // The installer of a killed command may still write there. Nothing reads that folder.
            }
        }
    }
}

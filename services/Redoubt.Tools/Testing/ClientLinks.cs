using Redoubt.Local.Toolchain;

namespace Redoubt.Tools.Testing;

/// <summary>
/// Puts PostgreSQL's client programs on this process's PATH, for the tests and scripts that it starts. They are links, because the folder
/// of conda-forge's server also has programs such as openssl, which must not replace the system's.
/// </summary>
internal sealed class ClientLinks : IDisposable
{
    private static readonly string[] Programs = ["psql", "pgbench", "pg_dump", "pg_restore", "pg_recvlogical", "lz4", "zstd"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("redoubt-clients-");
    private readonly string? _path = Environment.GetEnvironmentVariable("PATH");

    public ClientLinks()
    {
        _folder.UnixFileMode = (UnixFileMode)0b111_101_101;
        foreach (string program in Programs)
        {
            if (PostgresBinaries.FindClient(program) is { } found)
            {
                File.CreateSymbolicLink(Path.Combine(_folder.FullName, program), found);
            }
        }

        Environment.SetEnvironmentVariable("PATH", $"{_folder.FullName}:{_path}");
    }

    public void Dispose()
    {
        Environment.SetEnvironmentVariable("PATH", _path);
        _folder.Delete(recursive: true);
    }
}

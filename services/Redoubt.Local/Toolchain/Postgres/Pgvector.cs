namespace Redoubt.Local.Toolchain.Postgres;

/// <summary>
/// Adds pgvector to conda-forge's PostgreSQL. Clusters may be running on that, so the package is installed beside it, and only its own
/// files are moved in: <c>micromamba install</c> could also replace the server and its libraries.
/// </summary>
/// <param name="progress">Gets a line for the download, and one if pgvector stays missing. PostgreSQL is usable without it.</param>
internal sealed class Pgvector(PostgresFolders folders, int major, Action<string> progress)
{
    private const string Library = "lib/vector.so";
    private const string Scripts = "share/extension";
    private const string ControlFile = Scripts + "/vector.control";
    private const UnixFileMode ReadableByAll = (UnixFileMode)0b110_100_100;

    /// <summary>Where the usual layouts of PostgreSQL have the library.</summary>
    private static readonly string[] Libraries = [Library, "lib/postgresql/vector.so", "lib64/pgsql/vector.so"];

    /// <summary>Says what is missing in a PostgreSQL that the user has installed.</summary>
    public void ReportIfMissing(string bin)
    {
        if (!Libraries.Any(library => File.Exists(Path.Combine(bin, "..", library))))
        {
            progress($"The PostgreSQL in {bin} lacks pgvector; if you need it, install it, on Debian as postgresql-{major}-pgvector.");
        }
    }

    /// <summary>Does nothing unless <paramref name="bin"/> is Redoubt's installation from conda-forge, and lacks pgvector.</summary>
    public async Task AddAsync(string bin, CancellationToken cancellation)
    {
        var installation = folders.Conda(major);
        if (major >= PostgresFolders.FirstPreview || bin != installation.Bin)
        {
            return;
        }

        string prefix = Path.GetDirectoryName(bin)!;
        if (File.Exists(Path.Combine(prefix, ControlFile)))
        {
            return;
        }

        if (folders.Micromamba is not { } micromamba)
        {
            progress($"PostgreSQL {major} lacks pgvector; to get it, install micromamba and repeat the command.");
            return;
        }

        try
        {
            await using var held = await installation.LockAsync(cancellation);
            if (!File.Exists(Path.Combine(prefix, ControlFile)))
            {
                await InstallAsync(micromamba, prefix, cancellation);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            progress($"PostgreSQL {major} lacks pgvector, which could not be installed ({e.Message}); the next start tries again.");
        }
    }

    private static void Delete(string folder)
    {
        if (Directory.Exists(folder))
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private async Task InstallAsync(string micromamba, string prefix, CancellationToken cancellation)
    {
        progress($"installing pgvector for PostgreSQL {major} from conda-forge");
        string download = prefix + "-pgvector";
        Delete(download);
        try
        {
            // The version of libpq selects the build for this major version.
            string[] packages = ["--no-deps", "pgvector>=0.8", $"libpq={major}"];
            if (await CondaBuild.TryCreateAsync(micromamba, download, packages, cancellation) is { } failure)
            {
                throw new IOException(failure);
            }

            // The control file comes last, because with it a running server offers the extension.
            var scripts = Directory.GetFiles(Path.Combine(download, Scripts), "vector*.sql");
            foreach (string file in (string[])[Library, .. scripts.Select(path => Path.GetRelativePath(download, path)), ControlFile])
            {
                File.SetUnixFileMode(Path.Combine(download, file), File.GetUnixFileMode(Path.Combine(download, file)) | ReadableByAll);
                File.Move(Path.Combine(download, file), Path.Combine(prefix, file), overwrite: true);
            }
        }
        finally
        {
            Delete(download);
        }
    }
}

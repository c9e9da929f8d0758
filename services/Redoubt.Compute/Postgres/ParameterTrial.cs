using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Redoubt.Compute.Configuration;
using Redoubt.Control.Postgres;
using Redoubt.Processes;
using Redoubt.Protocol.Tls;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// Asks PostgreSQL itself about a configuration file, beside whatever server runs: <c>postgres -C shared_memory_size</c> on a scratch folder reads the
/// file, checks parameters against each other, loads shared_preload_libraries and sums up the memory, and ends. It opens no socket.
/// </summary>
/// <param name="options">Where the scratch folder can be.</param>
/// <param name="account">Whom PostgreSQL runs as.</param>
public sealed partial class ParameterTrial(ComputeOptions options, OsAccount account)
{
    private static readonly string[] CheckFolders = ["global", "pg_notify", "pg_subtrans", "pg_xact", "pg_serial", "pg_replslot", "pg_dynshmem"];
    private readonly ServerProgram _program = new(options, account);
    private bool _allocates;

    private string Folder => Path.Combine(options.DataDir, "trial");

    /// <summary>Makes the scratch folder.</summary>
    /// <param name="controlFile">A pg_control of this version, which the memory's size depends on in no way, but without which it is not told.</param>
    /// <param name="allocates">True: PostgreSQL also allocates its shared memory, for which there may be no room beside a running server.</param>
    public void Prepare(byte[] controlFile, bool allocates)
    {
        _allocates = allocates;
        if (Directory.Exists(Folder))
        {
            Directory.Delete(Folder, recursive: true);
        }

        Make(Folder);
        foreach (string folder in CheckFolders)
        {
            Make(Path.Combine(Folder, folder));
        }

        Write("PG_VERSION", Encoding.ASCII.GetBytes(((int)options.PgVersion).ToString(CultureInfo.InvariantCulture) + "\n"));
        Write("postgresql.auto.conf", []);
        Write("global/pg_control", controlFile);
    }

    /// <summary>Gives the scratch folder a certificate where the server has one: only then does PostgreSQL look at ciphers, curves and CRLs.</summary>
    /// <returns>The parameters that go with it.</returns>
    public IReadOnlyList<(string Name, string Value)> SetUpTls()
    {
        if (options.ServerTlsDir is null)
        {
            return [];
        }

        var own = CertificateAuthority.Create("trial", DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
        Write("server.crt", Encoding.UTF8.GetBytes(own.Certificate));
        Write("server.key", Encoding.UTF8.GetBytes(own.Key));
        return [("ssl", "on")];
    }

    /// <summary>What PostgreSQL has against a configuration file; nothing when it takes it.</summary>
    public async Task<IReadOnlyList<string>> ComplaintsAsync(string configuration, CancellationToken cancellationToken, bool needsHugePages = false, bool hasLibraryParameters = false)
    {
        var paths = options.Extensions.SearchPaths(ParametersFile.Read(configuration).Parameters);
        configuration += string.Concat(paths.Select(path => ParametersFile.Line(path.Name, path.Value)));
        Write("trial.conf", Encoding.UTF8.GetBytes(configuration));
        var (status, error, output) = await RunAsync(["-C", "shared_memory_size"], cancellationToken).ConfigureAwait(false);
        if (status == 0 && long.TryParse(output.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out long memoryMb)
            && (_allocates || !SharedMemory.CanMap(memoryMb << 20) || (needsHugePages && MachineMemory.HugePagesMib() < memoryMb)))
        {
            // Only the real thing says it in PostgreSQL's words: this maps the memory and ends.
            (status, error, _) = await RunAsync(["--check"], cancellationToken).ConfigureAwait(false);
        }

        var complaints = ServerWords.Complaints(error);
        if (status == 0 && hasLibraryParameters)
        {
            // PostgreSQL only warns of a bad value or name among these, and would run with the default. -C hides warnings. Single-user
            // mode shows them, and then ends because the folder has no WAL.
            (_, error, _) = await RunAsync(["--single", "-c", "shared_buffers=1MB", "-c", "huge_pages=off", "postgres"], cancellationToken).ConfigureAwait(false);
            return [.. ServerWords.Complaints(error).Where(complaint => IgnoredSetting().IsMatch(complaint))];
        }

        if (status == 0)
        {
            return [];
        }

        return complaints.Count > 0 ? complaints : [$"postgres -C exited with status {status}"];
    }

    /// <summary>What PostgreSQL has against libraries that sessions load; null when nothing. In-between names in $libdir/plugins are local_preload_libraries'.</summary>
    public async Task<string?> LibraryComplaintAsync(string libraries, CancellationToken cancellationToken)
    {
        var complaints = await ComplaintsAsync(ParametersFile.Line("shared_preload_libraries", libraries), cancellationToken).ConfigureAwait(false);

        // A library may object to being loaded here rather than in a session; that it is not there, or is none, counts in both.
        return complaints.FirstOrDefault(c => c.Contains("could not access file", StringComparison.Ordinal) || c.Contains("could not load library", StringComparison.Ordinal));
    }

    private async Task<(int Status, string Error, string Output)> RunAsync(string[] mode, CancellationToken cancellationToken)
    {
        int first = mode[0] is "--check" or "--single" ? 1 : 0;
        string[] arguments =
        [
            .. mode.Take(first), "-D", Folder, "-c", $"config_file={Path.Combine(Folder, "trial.conf")}", "-c", "listen_addresses=",
            "-c", "unix_socket_directories=", "-c", "log_line_prefix=", "-c", "log_min_messages=warning", "-c", "log_error_verbosity=default", "-c", "lc_messages=C",
            .. mode.Skip(first),
        ];
        return await _program.RunAsync("postgres", arguments, "", new Dictionary<string, string>(), cancellationToken).ConfigureAwait(false);
    }

    [GeneratedRegex("""^(invalid value for|invalid configuration|.* is outside the valid range for) parameter (name )?"[^"]+\.|^parameter "[^"]+\..*" requires""")]
    private static partial Regex IgnoredSetting();

    private void Make(string folder) => PrivateFiles.CreateFolderOf(folder, account);

    private void Write(string name, byte[] contents)
    {
        string path = Path.Combine(Folder, name);
        File.WriteAllBytes(path, contents);
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        NativeFile.ChangeOwner(path, account);
    }
}

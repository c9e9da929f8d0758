using System.Security.Cryptography;
using System.Text;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Postgres;
using Redoubt.Postgres;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Upgrades;

/// <summary>The folder in which pg_upgrade works or an import rehearses, and the programs that run in it.</summary>
internal sealed class ScratchFolder
{
    /// <summary>Leaves room for a socket's name, because a Unix socket's path may have only 107 bytes.</summary>
    private const int LongestPath = 80;

    private static readonly Dictionary<string, string> NoVariables = [];
    private readonly ComputeOptions _options;
    private readonly string _folder;

    public ScratchFolder(ComputeOptions options, OsAccount account, string name = "upgrade")
    {
        (_options, Account) = (options, account);
        _folder = Path.Combine(options.DataDir, name);
        bool isPlain = _folder.Length <= LongestPath && _folder.All(c => char.IsAsciiLetterOrDigit(c) || c is '/' or '.' or '-' or '_');
        string hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(_folder)))[..16];
        Root = isPlain ? _folder : Path.Combine(Path.GetTempPath(), $"redoubt-{name}-{hash}");
    }

    /// <summary>The folder, or a link to it: pg_upgrade puts paths into shell commands, and its servers have their socket here.</summary>
    public string Root { get; }

    public string Old => Path.Combine(Root, "old");

    public string New => Path.Combine(Root, "new");

    public OsAccount Account { get; }

    public ServerProgram NewProgram => new(_options, Account) { Folder = Root };

    public ServerProgram OldProgram => new(_options.Upgrade!.OldBin, _options.Shim, _options.OldExtensions, Account) { Folder = Root };

    /// <summary>For pg_upgrade, which starts the servers of both versions in its own environment.</summary>
    public ServerProgram UpgradeProgram =>
        new(_options.PgBin, _options.Shim, _options.Extensions.And(_options.OldExtensions), Account) { Folder = Root };

    /// <summary>Creates the folder, empty.</summary>
    public void Create()
    {
        Delete();
        MakeFolder(_folder);
        if (Root != _folder)
        {
            Directory.CreateSymbolicLink(Root, _folder);
        }
    }

    /// <summary>Kills the processes that still work in the folder, and deletes it.</summary>
    public void Delete()
    {
        if (Root != _folder && new FileInfo(Root).LinkTarget is not null)
        {
            File.Delete(Root);
        }

        if (Directory.Exists(_folder))
        {
            ProcessTree.WaitUntilGone(ProcessTree.BeginKillIn(_folder));
            Directory.Delete(_folder, recursive: true);
        }
    }

    /// <summary>Runs initdb to create <see cref="New"/>, replacing an earlier one.</summary>
    public async Task InitializeAsync(string superuser, CancellationToken cancellation)
    {
        if (Directory.Exists(New))
        {
            Directory.Delete(New, recursive: true);
        }

        // The encoding and the locale do not matter, because pg_upgrade and dumps set their own. No volume has data checksums.
        string[] arguments =
        [
            "--pgdata", New, $"--username={superuser}", "--auth=trust", "--encoding=UTF8", "--locale=C", "--no-sync", "--no-instructions",
            "--set=huge_pages=off", .. _options.PgVersion >= PgVersion.Pg18 ? ["--no-data-checksums"] : Array.Empty<string>(),
        ];
        if (await NewProgram.RunAsync("initdb", arguments, "", NoVariables, cancellation) is (not 0, var error, _))
        {
            throw new UpgradeFailedException($"initdb has failed: {error.Trim().ReplaceLineEndings(" ")}");
        }
    }

    public void MakeFolder(string path) => PrivateFiles.CreateFolderOf(path, Account);

    /// <summary>Runs commands in single-user mode on <see cref="Old"/> or <see cref="New"/>.</summary>
    public Task ExecuteAsync(string data, string database, IEnumerable<string> commands, CancellationToken cancellation) =>
        new SingleUser(data == Old ? OldProgram : NewProgram)
            .RunAsync(data, [database], string.Concat(commands.Select(Sql.Command)), NoVariables, cancellation);

    /// <summary>Runs a query of four columns on <see cref="Old"/>, and then commands. Null reads as empty.</summary>
    public async Task<List<string[]>> AskOldAsync(string database, string query, IEnumerable<string> then, CancellationToken cancellation)
    {
        string file = Path.Combine(Root, "answer");
        string columns = string.Join(", ", "abcd".Select(column => $"encode(textsend(concat({column})), 'hex')"));
        string copy = $"COPY (SELECT {columns} FROM ({query}) q (a, b, c, d)) TO {Quote.Escaped(file)}";
        await ExecuteAsync(Old, database, then.Prepend(copy), cancellation);
        string[] lines = await File.ReadAllLinesAsync(file, cancellation);
        return [.. lines.Select(line => Array.ConvertAll(line.Split('\t'), hex => Encoding.UTF8.GetString(Convert.FromHexString(hex))))];
    }
}

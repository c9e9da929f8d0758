using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Cluster.Tests.Packaging;

/// <summary>The files of a release, packed once.</summary>
public sealed class PackedRelease : IAsyncLifetime
{
    private static readonly string[] BuildTools = ["dotnet", "cc", "gcc", "clang", "npm", "micromamba"];

    private readonly List<string> _dataFolders = [];
    private Checkout _checkout = null!;

    /// <summary>The folder of the files.</summary>
    public string Dist => Path.Combine(_checkout.Folder, "dist");

    /// <summary>What <c>pack</c> has printed.</summary>
    public string Output { get; private set; } = "";

    /// <summary>The shell in which it has run.</summary>
    internal UserShell Shell => _checkout.Shell;

    private string Programs => Path.Combine(_checkout.Folder, "path");

    public async ValueTask InitializeAsync()
    {
        _checkout = await Checkout.CreateAsync();

        // No test depends on the size of the archives, and gzip's default level takes three times as long.
        Output = await Shell.With("GZIP", "-1").RunAsync("./redoubt pack");

        // The PATH of a machine that has no build tools.
        Directory.CreateDirectory(Programs);
        var programs = Environment.GetEnvironmentVariable("PATH")!.Split(':').Where(Directory.Exists).SelectMany(Directory.EnumerateFiles);
        foreach (string program in programs.DistinctBy(Path.GetFileName).Where(p => !BuildTools.Contains(Path.GetFileName(p))))
        {
            File.CreateSymbolicLink(Path.Combine(Programs, Path.GetFileName(program)), Path.GetFullPath(program));
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (string data in _dataFolders.Where(Directory.Exists))
        {
            await Checkout.DestroyClustersAsync(data);
            if (new DirectoryInfo(data).LinkTarget is { } systemFolder)
            {
                Directory.Delete(systemFolder, recursive: true);
            }
        }

        if (_checkout is not null)
        {
            await _checkout.DisposeAsync();
        }
    }

    /// <summary>A shell beside <c>dist</c> with a new, private home, no build tools, and nothing that leads to the checkout.</summary>
    /// <param name="name">Of the home folder.</param>
    /// <param name="user">Its owner; null: the test's user.</param>
    /// <param name="bin">The folder below the home that is on the PATH.</param>
    internal async Task<UserShell> NewUserAsync(string name, OsAccount? user, string bin)
    {
        string home = Directory.CreateDirectory(Path.Combine(_checkout.Folder, name), (UnixFileMode)0b111_000_000).FullName;
        if (user is { MustChange: true })
        {
            Assert.Equal(0, (await Tool.RunAsync("chown", [user.Name, home])).ExitCode);
        }

        _dataFolders.Add(Path.Combine(home, ".local", "share", "redoubt"));
        var variables = new Dictionary<string, string>
        {
            ["HOME"] = home,
            ["PATH"] = $"{Path.Combine(home, bin)}:{Programs}",
            ["REDOUBT_PG_BIN_17"] = Shell.Variables["REDOUBT_PG_BIN_17"],
            ["AWS_EC2_METADATA_DISABLED"] = "true",
        };
        return new UserShell(_checkout.Folder, variables, user);
    }
}

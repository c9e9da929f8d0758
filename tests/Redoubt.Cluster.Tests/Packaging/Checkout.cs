using Redoubt.Local.Toolchain;

namespace Redoubt.Cluster.Tests.Packaging;

/// <summary>
/// A folder in which <c>./redoubt</c> is the checkout's launcher, with a home of its own. Both kinds of build in that home are links to
/// the one that this test run uses, so the launcher builds nothing. In the full tier that is the release build.
/// </summary>
internal sealed class Checkout : IAsyncDisposable
{
    private const UnixFileMode OpenToAll = (UnixFileMode)0b111_101_101;

    private Checkout(string folder, UserShell shell) => (Folder, Shell) = (folder, shell);

    /// <summary>Every user can enter it.</summary>
    public string Folder { get; }

    /// <summary>A shell in <see cref="Folder"/>, with the test's own environment and a PostgreSQL that needs no download.</summary>
    public UserShell Shell { get; }

    public static async Task<Checkout> CreateAsync()
    {
        string folder = Directory.CreateTempSubdirectory("redoubt-user-").FullName;
        File.SetUnixFileMode(folder, OpenToAll);
        File.CreateSymbolicLink(Path.Combine(folder, "redoubt"), PathOf("redoubt"));
        string home = Directory.CreateDirectory(Path.Combine(folder, "a home")).FullName;
        string published = Environment.GetEnvironmentVariable("REDOUBT_PUBLISHED")
            ?? throw new InvalidOperationException("These tests need the published programs; run them with ./redoubt test --filter.");
        foreach (string build in (string[])["bin", "bin.release"])
        {
            Directory.CreateSymbolicLink(Path.Combine(home, build), published);
        }

        var variables = new Dictionary<string, string>
        {
            ["REDOUBT_HOME"] = home,
            ["REDOUBT_AUTH"] = "",
            ["REDOUBT_PG_BIN_17"] = await PostgresBinaries.EnsureAsync(17),
        };
        return new Checkout(folder, new UserShell(folder, variables) { Inherits = true });
    }

    /// <summary>A file of the real checkout.</summary>
    public static string PathOf(string relative) => Path.Combine(RepositoryLayout.Root, relative);

    /// <summary>Stops the clusters that a failed test has left in a home.</summary>
    public static async Task DestroyClustersAsync(string home)
    {
        foreach (string cluster in Directory.Exists(home) ? Directory.GetDirectories(home) : [])
        {
            if (File.Exists(Path.Combine(cluster, "cluster.json")))
            {
                await Commands.RunAsync("down", "--dir", cluster, "--destroy", "--force");
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await DestroyClustersAsync(Shell.Variables["REDOUBT_HOME"]);
        await Tool.RunAsync("chmod", ["-R", "u+w", Folder]);
        Directory.Delete(Folder, recursive: true);
    }
}

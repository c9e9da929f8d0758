using System.Diagnostics;
using ZstdSharp;

namespace Redoubt.Shared;

/// <summary>Clusters that a release wrote, unpacked into a temporary folder. tests/releases/make-fixture.sh says what they hold.</summary>
internal sealed class ReleaseFixture : IDisposable
{
    private ReleaseFixture()
    {
        // PostgreSQL's user must be able to enter.
        File.SetUnixFileMode(Folder, (UnixFileMode)0b111_101_101);
    }

    /// <summary>tests/releases.</summary>
    public static string Releases { get; } = Path.Combine(FindRoot(), "tests", "releases");

    /// <summary>Holds what was unpacked, and whatever else the test needs.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("redoubt-release-").FullName;

    /// <param name="release">Its commit.</param>
    /// <param name="path">A folder of the archive, such as <c>3-killed</c>, whose contents go into <see cref="Folder"/>.</param>
    public static async Task<ReleaseFixture> UnpackAsync(string release, string path)
    {
        var fixture = new ReleaseFixture();
        string[] arguments =
        [
            "--extract", "--no-same-owner", "--file=-", "--directory", fixture.Folder,
            $"--strip-components={path.Split('/').Length + 1}", $"./{path}",
        ];
        var start = new ProcessStartInfo("tar", arguments) { RedirectStandardInput = true, RedirectStandardError = true };
        using var tar = Process.Start(start)!;
        var errors = tar.StandardError.ReadToEndAsync();
        await using (var packed = File.OpenRead(Path.Combine(Releases, $"{release}.tar.zst")))
        await using (var input = tar.StandardInput.BaseStream)
        {
            await using var unpacked = new DecompressionStream(packed);
            await unpacked.CopyToAsync(input);
        }

        await tar.WaitForExitAsync();
        Assert.True(tar.ExitCode == 0, await errors);
        return fixture;
    }

    public void Dispose() => Directory.Delete(Folder, recursive: true);

    private static string FindRoot()
    {
        var folder = new DirectoryInfo(Environment.GetEnvironmentVariable("REDOUBT_ROOT") ?? AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "Cluster.sln")))
        {
            folder = folder.Parent ?? throw new DirectoryNotFoundException("The tests do not run below the project; set REDOUBT_ROOT.");
        }

        return folder.FullName;
    }
}

using Redoubt.Cli.Shell;
using Redoubt.Control.Values;
using Redoubt.Local;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cli.Tests.Packaging;

/// <summary>The parts that an installed command adds. tests/Redoubt.Cluster.Tests/Packaging installs the real packages.</summary>
public sealed class InstallationTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-installation-").FullName;

    private string Copies => Path.Combine(_folder, "copies");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("/home/a b", null, "/home/a b/.local/share/redoubt", "/home/a b/.cache/redoubt")]
    [InlineData("/home/a", "", "/home/a/.local/share/redoubt", "/home/a/.cache/redoubt")]
    [InlineData("/home/a", "relative", "/home/a/.local/share/redoubt", "/home/a/.cache/redoubt")]
    [InlineData(null, "/srv/", "/srv/XDG_DATA_HOME/redoubt", "/srv/XDG_CACHE_HOME/redoubt")]
    public void State_is_in_the_XDG_folders(string? home, string? prefix, string data, string cache)
    {
        string? Variable(string name) => name == "HOME" ? home : string.IsNullOrEmpty(prefix) ? prefix : prefix + name;
        Assert.Equal((data, cache), (UserFolders.Data(Variable), UserFolders.Cache(Variable)));
    }

    [Fact]
    public void Without_a_home_the_error_names_the_variables() =>
        Assert.Contains("REDOUBT_HOME", Assert.Throws<CliException>(() => UserFolders.Data(_ => null)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("make one with ./redoubt up", "make one with redoubt up")]
    [InlineData("./redoubt down, then (./redoubt up -f). See ./redoubt --help", "redoubt down, then (redoubt up -f). See redoubt --help")]
    [InlineData("./redoubt is a folder", "./redoubt is a folder")]
    [InlineData("see ../redoubt status", "see ../redoubt status")]
    public void Hints_name_the_installed_command_and_leave_paths_alone(string written, string shown)
    {
        CommandTree.Announce();

        Assert.Equal(shown, CommandName.AsInstalled(written));
    }

    [Fact]
    public void A_copy_of_the_programs_stays_while_it_is_open_and_goes_with_the_next_use_of_another()
    {
        string program;
        using (var old = Install("old"))
        {
            program = Path.Combine(old.Folder, "Redoubt.Storage", "Redoubt.Storage");
            Assert.Equal((UnixFileMode)0b111_101_101, File.GetUnixFileMode(program));
            Install("new").Dispose();
            Assert.Equal("old", File.ReadAllText(program));
        }

        Directory.CreateDirectory(Path.Combine(Copies, "old~interrupted"));
        using var current = Install("new");
        Assert.Equal([current.Folder], Directory.GetDirectories(Copies));
    }

    [Fact]
    public void A_copy_that_cannot_be_made_is_one_sentence()
    {
        File.WriteAllText(Copies, "");
        Assert.Contains(Copies, Assert.Throws<CliException>(() => Install("new")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_command_has_the_version_of_the_product() =>
        Assert.Equal(ProductVersion.Current, (await CommandLine.RunAsync(_folder, "--version")).Output.Trim().Split('+')[0]);

    private ProgramCopy Install(string build)
    {
        string source = Path.Combine(_folder, "installed");
        string storage = Directory.CreateDirectory(Path.Combine(source, "Redoubt.Storage")).FullName;
        File.WriteAllText(Path.Combine(storage, "Redoubt.Storage"), build);
        return ProgramCopy.Open(source, build, Copies);
    }
}

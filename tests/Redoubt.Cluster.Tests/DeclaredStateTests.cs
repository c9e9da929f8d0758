using Redoubt.Cluster.Tests.Access;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using static Redoubt.Cluster.Tests.Access.DefaultClusters;

namespace Redoubt.Cluster.Tests;

/// <summary><c>up</c> and <c>down --destroy</c> succeed only when they have done what they say.</summary>
public sealed class DeclaredStateTests : IAsyncDisposable
{
    private const string Name = "source";
    private readonly DefaultClusters _user = new();

    private string Dir => _user.Clusters.Dir(Name);

    [Fact]
    public async Task Up_fails_while_a_declared_object_is_missing()
    {
        await _user.Clusters.PlaceAsync(Name);
        await RefusedAsync("\"absent\"", "up", "-f", Declare("absent"), "--port", Commands.FreePort(), "--detach");
        string uri = FirstUri(await _user.OnAsync(Name, "up", "-f", Declare("pg_trgm")));
        Assert.Equal("1", await SqlAsync(uri, "SELECT similarity('a', 'a')", server => server.Database = "shop"));
        await RefusedAsync("\"unknown\"", "up", "-f", Declare("pg_trgm, unknown"));

        await SqlAsync(uri, "DROP EXTENSION pg_trgm", server => server.Database = "shop");
        await RefusedAsync("lacks extension 'pg_trgm'; create it by SQL", "up", "-f", Declare("pg_trgm"));
        await SqlAsync(uri, "CREATE EXTENSION pg_trgm", server => server.Database = "shop");
        await _user.OnAsync(Name, "up", "-f", Declare("pg_trgm"));

        // The agent compares only now and then, and what has not changed in the manifest must be there too.
        await SqlAsync(uri, "DROP DATABASE shop (FORCE)");
        await RefusedAsync("database 'shop' is dropped", "up", "-f", Declare("pg_trgm"));

        string Declare(string extensions) => _user.Manifest(Name, $"{{databases: [{{name: shop, extensions: [{extensions}]}}]}}");
    }

    [Fact]
    public async Task Up_fails_while_the_database_of_the_application_is_missing()
    {
        string manifest = _user.Manifest(Name, "{database: {name: shop}}"), uri = await _user.UpAsync(Name, "-f", manifest);
        await _user.OnAsync(Name, "up", "-f", manifest);
        await SqlAsync(uri, "DROP DATABASE shop (FORCE)", server => server.Database = "postgres");

        await RefusedAsync("database 'shop' does not exist", "up", "-f", manifest);

        await SqlAsync(uri, "CREATE DATABASE shop", server => server.Database = "postgres");
        await _user.OnAsync(Name, "up", "-f", manifest);
    }

    [Theory]
    [InlineData("database: {name: shop}")]
    [InlineData("databases: [{name: shop}]")]
    public async Task Up_fails_for_a_database_that_was_dropped_before_a_sleep(string declared)
    {
        string manifest = _user.Manifest(Name, $"{{{declared}}}"), uri = await _user.UpAsync(Name, "-f", manifest, "--gateway");
        await SqlAsync(uri, "DROP DATABASE shop (FORCE)", server => server.Database = "postgres");
        await _user.OnAsync(Name, "sleep");

        await RefusedAsync("database 'shop'", "up", "-f", manifest);
    }

    [Theory]
    [InlineData(true, "{name: other}", "database 'other' does not exist")]
    [InlineData(false, "{name: shop, owner: other}", "role 'other'")]
    public async Task A_restore_fails_when_its_data_lacks_what_the_manifest_declares(bool fromArchive, string database, string reason)
    {
        await _user.UpAsync(Name, "-f", _user.Manifest(Name, "{database: {name: shop}}"), "--archive", _user.Clusters.Archive);
        await _user.OnAsync(Name, "snapshot", "create", "s");
        await Archives.CaughtUpAsync(Dir);
        string[] restore = fromArchive ? ["restore", "--from", _user.Clusters.Archive] : ["snapshot", "restore", "s"];
        await RefusedAsync(reason, [.. restore, "-f", _user.Manifest("copy", $"{{database: {database}}}"), .. _user.Clusters.As("copy")]);
    }

    [Fact]
    public async Task A_restore_of_a_branch_keeps_the_build_and_can_be_repeated_with_another()
    {
        const string Folder = "SELECT setting FROM pg_config WHERE name = 'BINDIR'";
        string variable = $"REDOUBT_PG_BIN_{TestMajor.Default}", stock = await PostgresBinaries.EnsureAsync(TestMajor.Default);
        string own = Shared.AlteredPostgres.Without(stock, _user.Clusters.Dir("build"));
        await _user.Clusters.PlaceAsync(Name);
        _user.Variables[variable] = own;
        await _user.UpAsync(Name, "--archive", _user.Clusters.Archive, "--gateway");
        _user.Variables[variable] = "";
        await _user.OnAsync(Name, "branch", "create", "dev", "--backup");
        await TestCluster.UntilAsync(
            async () => (await _user.OnAsync(Name, "branch", "list", "-o", "json")).Contains("\"restorable\"", StringComparison.Ordinal),
            "the branch's backup");
        await _user.OnAsync(Name, "branch", "delete", "dev");
        await Commands.StopAsync(Dir);

        string[] restore = ["restore", "--from", $"{_user.Clusters.Archive}/branches/dev"];
        Assert.Equal(own, await SqlAsync(FirstUri(await _user.OnAsync(Name, [.. restore, .. _user.Clusters.As("first")])), Folder));
        await Commands.StopAsync(_user.Clusters.Dir("first"));

        Folders.Delete(own);
        await RefusedAsync($"repeat the command after: export {variable}=", "restore", "--in-place", "--detach");
        await RefusedAsync($"{own}, which is gone", [.. restore, .. _user.Clusters.As("second")]);
        _user.Variables[variable] = stock;
        await _user.OnAsync(Name, [.. restore, .. _user.Clusters.As("second")]);
    }

    [Fact]
    public async Task A_cluster_keeps_its_build_until_the_user_names_another()
    {
        const string Folder = "SELECT setting FROM pg_config WHERE name = 'BINDIR'";
        string variable = $"REDOUBT_PG_BIN_{TestMajor.Default}", stock = await PostgresBinaries.EnsureAsync(TestMajor.Default);
        string own = Shared.AlteredPostgres.Without(stock, _user.Clusters.Dir("build"));
        await _user.Clusters.PlaceAsync(Name);
        _user.Variables[variable] = own;
        await _user.UpAsync(Name);
        await Commands.StopAsync(Dir);

        _user.Variables[variable] = "";
        Assert.Equal(own, await SqlAsync(await _user.UpAsync(Name), Folder));
        await _user.OnAsync(Name, "snapshot", "create", "s");
        string[] restore = ["snapshot", "restore", "s", "--as", "copy", "--as-dir", _user.Clusters.Dir("copy"), "--detach", "-f"];
        var refused = await _user.TryAsync(Name, [.. restore, _user.Manifest("copy", "{export: {secretName: new}}")]);
        Assert.Equal(2, refused.ExitCode);
        string copy = await _user.OnAsync(Name, [.. restore, _user.Manifest("copy", "{}"), "--port", Commands.FreePort()]);
        Assert.Equal(own, await SqlAsync(FirstUri(copy), Folder));
        await Commands.StopAsync(_user.Clusters.Dir("copy"));
        await Commands.StopAsync(Dir);

        // As release 0.4.0 leaves it.
        string file = new ClusterPaths(Dir).Spec;
        (ClusterSpec.Load(file)! with { Builds = null }).Save(file);
        Assert.Equal(own, await SqlAsync(await _user.UpAsync(Name), Folder));
        await Commands.StopAsync(Dir);

        Folders.Delete(own);
        await RefusedAsync($"{own}, which is gone", "up", "--detach");
        var current = ClusterSpec.Load(file)!;

        // A cluster of release 0.4.0 changes its build as that release's manual says. So does one whose download was deleted.
        string download = Path.Combine(RepositoryLayout.Downloads, "tools", "postgresql-deleted", "bin");
        var downloaded = current.WithBuild(TestMajor.Default, download);
        foreach (var (spec, gone) in new[] { (current with { Builds = null }, own), (downloaded, download) })
        {
            spec.Save(file);
            string said = await _user.OnAsync(Name, "up", "--detach");
            Assert.Contains($"{gone}, which is gone, to that in {stock}", said, StringComparison.Ordinal);
            await Commands.StopAsync(Dir);
        }

        current.Save(file);
        _user.Variables[variable] = stock;
        Assert.Contains($"to that in {stock}", await _user.OnAsync(Name, "up", "--detach"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_cluster_is_not_deleted_while_its_disk_is_not_mounted(bool archives)
    {
        await _user.Clusters.PlaceAsync(Name);
        await _user.UpAsync(Name, archives ? ["--archive", _user.Clusters.Archive] : []);
        if (archives)
        {
            await Archives.CaughtUpAsync(Dir);
        }

        await Commands.StopAsync(Dir);
        string mount = Path.Combine(Dir, "storage-0"), disk = _user.Clusters.Dir("disk");
        Directory.Move(mount, disk);
        Directory.CreateDirectory(mount);
        await RefusedAsync(mount, "down", "--destroy");

        // Storage makes files in the mount point.
        await RefusedAsync("empty", "up", "--detach");
        await RefusedAsync(mount, "down", "--destroy");
        await Commands.StopAsync(Dir);
        await RefusedAsync(mount, "down", "--destroy");

        Folders.Delete(mount);
        Directory.Move(disk, mount);
        await _user.OnAsync(Name, "down", "--destroy");
        Assert.False(Path.Exists(Dir));
    }

    [Fact]
    public async Task A_deletion_names_the_data_that_stays_behind_a_link()
    {
        await _user.Clusters.PlaceAsync(Name);
        string link = Path.Combine(Dir, "storage-0"), disk = _user.Clusters.Dir("disk");
        Directory.Move(link, disk);
        Directory.CreateSymbolicLink(link, disk);

        var run = await _user.TryAsync(Name, "down", "--destroy");

        Assert.Equal(0, run.ExitCode);
        Assert.Contains($"{disk} stays with its data", run.Error, StringComparison.Ordinal);
        Assert.NotEmpty(Directory.GetFileSystemEntries(disk));
    }

    public ValueTask DisposeAsync() => _user.DisposeAsync();

    private async Task RefusedAsync(string reason, params string[] arguments)
    {
        var run = await _user.TryAsync(Name, arguments);
        Assert.Contains(reason, run.Error, StringComparison.Ordinal);
        Assert.Equal(1, run.ExitCode);
    }
}

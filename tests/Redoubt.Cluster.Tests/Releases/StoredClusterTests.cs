using Npgsql;
using Redoubt.Archive;
using Redoubt.Cluster.Tests.StoragePools;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Releases;

/// <summary>What a release stored opens, whole.</summary>
public sealed class StoredClusterTests : IAsyncLifetime
{
    private readonly List<string> _started = [];
    private ReleaseFixture? _fixture;

    private string Cluster => PathOf("cluster");

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await StopAsync([.. _started]);

        _fixture?.Dispose();
    }

    [Fact, Full]
    public Task One_copy_of_0a67590_opens_after_a_kill() => OpensAsync("0a67590", "1-killed");

    [Fact]
    public Task Three_copies_of_0a67590_open_after_a_kill_and_pass_verify_cluster() => OpensAsync("0a67590", "3-killed", verify: true);

    [Fact]
    public Task Three_copies_of_de5f6007_and_their_branch_open_after_a_kill() => OpensAsync("de5f6007", "3-killed");

    [Fact]
    public Task Two_shards_of_0_3_0_and_their_branch_open_after_a_kill() => OpensAsync("0.3.0", "6-killed");

    [Fact]
    public Task Two_shards_of_0_4_0_and_their_branch_open_after_a_kill() => OpensAsync("0.4.0", "6-killed");

    [Fact]
    public async Task A_cluster_of_0_3_0_enters_and_leaves_a_pool_under_load_with_its_snapshot_and_branch()
    {
        await UnpackAsync("0.3.0", "6-killed");
        await using var pool = new TestPool();
        await pool.OnAsync("up", "--detach");
        string uri = await StartAsync(Cluster, "up", "--dir", Cluster, "--archive", Archive());

        // In a database that the digests do not cover.
        await using var load = await BankLoad.StartAsync(() => ConnectAsync(uri, "second"));
        foreach (var (place, tenants) in new[] { (pool.Paths.Folder, 6), ("none", 0) })
        {
            await SucceedAsync("up", "--dir", Cluster, "--storage-pool", place);
            Assert.Equal(tenants, (await pool.StatusAsync()).Tenants.Count);

            // New branches have nothing cached.
            await HasEverythingAsync(await BranchAsync($"dev-{tenants}", "--from", "dev"), "branch-digest");
            await HasEverythingAsync(await BranchAsync($"before-{tenants}", "--at", "before"), "snapshot-digest");
        }

        await pool.OnAsync("down", "--destroy");
        Assert.Empty(await load.FinishAsync());
        await DrillAsync(Cluster, "wipe", "primary");
        await Wait.UntilAsync("the primary", async () => (await ClusterStatusAsync(Cluster)).Phase == "Ready");
        await load.Bank.AssertNothingLostAsync();
        await HasEverythingAsync(uri, "digest");
        await HasEverythingAsync((await SucceedAsync("uri", "--branch", "dev", "--dir", Cluster)).Trim(), "branch-digest");
    }

    [Theory, Soak]
    [InlineData("0a67590", "1-down")]
    [InlineData("0a67590", "3-down")]
    [InlineData("0a67590", "6-down")]
    [InlineData("0a67590", "6-killed")]
    [InlineData("33c64ee", "3-down")]
    [InlineData("de5f6007", "3-down")]
    [InlineData("0.3.0", "6-down")]
    [InlineData("0.4.0", "6-down")]
    public Task The_other_fixtures_open_and_pass_verify_cluster(string release, string name) => OpensAsync(release, name, verify: true);

    [Fact]
    public async Task Volume_slot_and_snapshot_of_33c64ee_open()
    {
        await UnpackAsync("33c64ee", "3-killed");
        string uri = await StartAsync(Cluster, "up", "--dir", Cluster, "--archive", Archive());
        await HasEverythingAsync(uri, "digest");

        // 3,501 rows of data.sql, and 50 for each of the three runs of changes.sql.
        const string Inserts = "SELECT count(*) FROM pg_logical_slot_peek_binary_changes("
            + "'follower', NULL, NULL, 'proto_version', '1', 'publication_names', 'everything') WHERE get_byte(data, 0) = ascii('I')";
        Assert.Equal(3651L, await ExecuteAsync(uri, Inserts));

        string branch = PathOf("branch");
        uri = await StartAsync(branch, "snapshot", "restore", "before", "--dir", Cluster, "--as", "branch", "--as-dir", branch);
        await HasEverythingAsync(uri, "snapshot-digest");
    }

    [Fact]
    public Task The_archive_of_33c64ee_restores_without_its_cluster() => RestoresAsync("33c64ee", "3-down", "", "digest");

    [Fact]
    public Task The_backup_of_a_branch_of_0_3_0_restores_without_its_cluster() =>
        RestoresAsync("0.3.0", "6-down", "/branches/dev", "branch-digest");

    [Fact]
    public async Task A_base_backup_of_0_3_0_after_retention_restores_only_with_the_advised_option()
    {
        await UnpackAsync("0.3.0", "6-down");
        string volume = Directory.GetDirectories(PathOf("archive"), "*-*").Single(), restored = PathOf("restored");
        await File.WriteAllBytesAsync(Path.Combine(volume, new Retirement(1, DateTimeOffset.UtcNow).Name), []);
        string[] restore = ["restore", "--from", Archive(), "--as", "restored", "--as-dir", restored];
        _started.Add(restored);
        var refused = await RunAsync([.. restore, "--port", FreePort(), "--detach"]);
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("run ./redoubt restore with --allow-unverified", refused.Error, StringComparison.Ordinal);
        await HasEverythingAsync(await StartAsync(restored, [.. restore, "--allow-unverified"]), "digest");
    }

    [Theory, Soak]
    [InlineData("de5f6007", "3-down")]
    [InlineData("0.3.0", "6-down")]
    [InlineData("0.4.0", "6-down")]
    public Task The_other_archives_restore_without_their_clusters(string release, string name) =>
        RestoresAsync(release, name, "", "digest");

    [Fact]
    public async Task A_volume_without_a_record_of_its_architecture_is_refused_on_another()
    {
        await UnpackAsync("0a67590", "1-down");
        _started.Add(Cluster);
        var up = await Tool.RunAsync(
            RepositoryLayout.DotnetHost,
            [RepositoryLayout.Service("Redoubt.Cli") + ".dll", "up", "--dir", Cluster, "--port", FreePort(), "--detach"],
            environment: Variables(("REDOUBT_TEST_ARCHITECTURE", "arm64")));
        Assert.Equal(1, up.ExitCode);
        Assert.Contains("The data was written on amd64", up.Error);
    }

    [Fact]
    public async Task Storage_of_a_newer_release_is_refused_by_up_and_status()
    {
        await UnpackAsync("0a67590", "1-down");
        string segment = Path.Combine(Cluster, "storage-0", "group-0", "segment");
        await File.WriteAllTextAsync(segment, "redoubt-segment 999 00000000\n{}");
        string spec = await File.ReadAllTextAsync(Path.Combine(Cluster, "cluster.json"));
        _started.Add(Cluster);
        foreach (string[] command in (string[][])[["up", "--detach"], ["status"]])
        {
            var run = await RunAsync([.. command, "--dir", Cluster]);
            Assert.Equal(1, run.ExitCode);
            Assert.StartsWith($"{segment} has format 999", Assert.Single(run.Error.Trim().Split('\n')), StringComparison.Ordinal);
        }

        Assert.Equal(spec, await File.ReadAllTextAsync(Path.Combine(Cluster, "cluster.json")));
    }

    private static async Task<NpgsqlConnection> ConnectAsync(string uri, string database)
    {
        var connection = new NpgsqlConnection($"{ConnectionString(uri)};Database={database}");
        await connection.OpenAsync();
        return connection;
    }

    /// <returns>Its URI.</returns>
    private async Task<string> BranchAsync(string name, params string[] point)
    {
        await SucceedAsync(["branch", "create", name, .. point, "--dir", Cluster]);
        return (await SucceedAsync("uri", "--branch", name, "--dir", Cluster)).Trim();
    }

    private async Task OpensAsync(string release, string name, bool verify = false)
    {
        await UnpackAsync(release, name);
        string archive = Directory.Exists(PathOf("archive")) ? Archive() : "none";
        string uri = await StartAsync(Cluster, "up", "--dir", Cluster, "--archive", archive);
        await HasEverythingAsync(uri, "digest");
        if (File.Exists(PathOf("branch-digest")))
        {
            await HasEverythingAsync((await SucceedAsync("uri", "--branch", "dev", "--dir", Cluster)).Trim(), "branch-digest");
        }

        await ExecuteAsync(uri, "COMMIT PREPARED 'promise'");
        Assert.Equal(42, await ExecuteAsync(uri, "SELECT n FROM promised"));
        if (verify)
        {
            // Inserts leave hints in SP-GiST's metapage that PostgreSQL does not log. They are no mismatch.
            await ExecuteAsync(uri, "INSERT INTO items (name) SELECT md5(i::text) FROM generate_series(1, 2000) i");
            await ExecuteAsync(uri, "CHECKPOINT");
            await SucceedAsync("verify", "cluster", "--dir", Cluster);
        }

        foreach (string log in Directory.GetFiles(Path.Combine(Cluster, "logs"), "storage-*"))
        {
            using var reader = new StreamReader(new FileStream(log, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            Assert.DoesNotContain("corruption", await reader.ReadToEndAsync(), StringComparison.Ordinal);
        }

        await SucceedAsync("down", "--dir", Cluster, "--destroy");
        Assert.False(Directory.Exists(Cluster), "files of the release were left behind");
    }

    private async Task RestoresAsync(string release, string name, string below, string digest)
    {
        await UnpackAsync(release, name);
        string restored = PathOf("restored");
        string uri = await StartAsync(restored, "restore", "--from", Archive() + below, "--as", "restored", "--as-dir", restored);
        await HasEverythingAsync(uri, digest);
    }

    private async Task UnpackAsync(string release, string name) => _fixture = await ReleaseFixture.UnpackAsync(release, name);

    private string PathOf(string name) => Path.Combine(_fixture!.Folder, name);

    private string Archive() => $"file://{PathOf("archive")}";

    /// <summary>Runs a command that starts a cluster in a folder; returns its URI once every copy is complete.</summary>
    private async Task<string> StartAsync(string folder, params string[] command)
    {
        _started.Add(folder);
        await SucceedAsync([.. command, "--port", FreePort(), "--detach"]);
        await Wait.UntilAsync("all copies", async () => (await ClusterStatusAsync(folder)).Phase == "Ready");
        return await UriAsync(folder);
    }

    private async Task HasEverythingAsync(string uri, string digest)
    {
        string query = await File.ReadAllTextAsync(Path.Combine(ReleaseFixture.Releases, "digest.sql"));
        await using var first = await ConnectAsync(uri, "postgres");
        await using var everything = new NpgsqlCommand(query, first) { CommandTimeout = 600 };
        Assert.Equal((await File.ReadAllTextAsync(PathOf(digest))).Trim(), await everything.ExecuteScalarAsync());

        await using var second = await ConnectAsync(uri, "second");
        await using var notes = new NpgsqlCommand("SELECT count(DISTINCT note) FROM notes", second);
        Assert.Equal(100L, await notes.ExecuteScalarAsync());
    }
}

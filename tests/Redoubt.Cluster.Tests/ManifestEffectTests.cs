using System.Globalization;
using Npgsql;
using Redoubt.Local.Toolchain;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary><c>up -f</c> does what the manifest says, as PostgreSQL and the object store see it.</summary>
public sealed class ManifestEffectTests : IAsyncDisposable
{
    private const string RowsAndWorkMem = "SELECT count(*) || ' ' || current_setting('work_mem') FROM t";
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-home-").FullName;

    public ManifestEffectTests() => File.SetUnixFileMode(_home, (UnixFileMode)0b111_101_101);

    public async ValueTask DisposeAsync()
    {
        await StopAsync(Directory.GetDirectories(_home));

        Directory.Delete(_home, recursive: true);
    }

    [Fact]
    public async Task Roles_rules_parameters_replicas_archive_and_bootstrap_are_as_written()
    {
        await using var s3 = await S3Server.StartAsync();
        string store = $"{{url: s3://{S3Server.Bucket}/shop, endpoint: '{s3.Endpoint}', secretName: keys}}";
        string Shop(string rule, int replicas) => $$$"""
            storage: {copies: 1, size: 1Gi}
            replicas: {{{replicas}}}
            roles: [{name: clerk}, {name: auditors, login: False}]
            postgres:
              parameters: {app.dir: 'C:\temp\new''s'}
              pgHBA: [{{{rule}}}]
            objectStore: {{{store}}}
            retention: 7d
            """;
        var first = await UpAsync("shop", Shop("host all clerk 127.0.0.1/32 reject", 0));
        Assert.Contains("only Kubernetes supports them: spec.storage.size.", first.Error, StringComparison.Ordinal);
        string dir = Path.Combine(_home, "shop"), uri = await UriAsync(dir);
        Assert.Equal(@"C:\temp\new's", await ExecuteAsync(uri, "SHOW app.dir"));
        Assert.Equal(false, await ExecuteAsync(uri, "SELECT rolcanlogin FROM pg_roles WHERE rolname = 'auditors'"));
        Assert.Equal(
            PostgresErrorCodes.InvalidAuthorizationSpecification, (await Assert.ThrowsAsync<PostgresException>(LogInAsync)).SqlState);

        // On the running cluster: a rule that PostgreSQL does not take changes nothing, and a good one is in force.
        var refused = await UpAsync("shop", Shop("host all clerk 127.0.0.1/32 maybe", 0), exitCode: 1);
        Assert.Contains("pg_hba.conf", refused.Error, StringComparison.Ordinal);
        _ = await UpAsync("shop", Shop("host all nobody 127.0.0.1/32 reject", 1));
        await LogInAsync();
        Assert.Equal(
            1, (await JsonAsync("status", "--dir", dir, "-o", "json")).GetProperty("endpoints").GetProperty("replicas").GetArrayLength());

        _ = await ExecuteAsync(uri, "CREATE TABLE t AS SELECT 1 AS i");
        _ = await SucceedAsync("snapshot", "create", "one-row", "--dir", dir);
        _ = await ExecuteAsync(uri, "INSERT INTO t VALUES (2)");
        _ = await UpAsync("trial", "storage: {copies: 1}\nbootstrap: {snapshot: {name: one-row}}");
        Assert.Equal(1L, await ExecuteAsync(await UriAsync(Path.Combine(_home, "trial")), "SELECT count(*) FROM t"));
        var missing = await UpAsync("none", "storage: {copies: 1}\nbootstrap: {snapshot: {name: no-such}}", exitCode: 2);
        Assert.Contains("line 6", missing.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(_home, "none")));

        await StopAsync(Path.Combine(_home, "trial"));
        string tuned = Path.Combine(_home, "tuned");
        _ = await RunWithManifestAsync(
            "tuned",
            "postgres: {parameters: {work_mem: 6MB}}",
            ["snapshot", "restore", "one-row", "--dir", dir, "--as", "tuned", "--as-dir", tuned]);
        Assert.Equal("1 6MB", await ExecuteAsync(await UriAsync(tuned), RowsAndWorkMem));
        await StopAsync(tuned);
        await StopAsync(dir);
        string restore =
            $"storage: {{copies: 3}}\npostgres: {{parameters: {{work_mem: 7MB}}}}\nbootstrap: {{restore: {{objectStore: {store}}}}}";
        _ = await UpAsync("rescued", restore);
        Assert.Contains("running already", (await UpAsync("rescued", restore)).Output, StringComparison.Ordinal);
        string rescued = await UriAsync(Path.Combine(_home, "rescued"));
        Assert.Equal("2 7MB", await ExecuteAsync(rescued, RowsAndWorkMem));
        await StopAsync(Path.Combine(_home, "rescued"));

        string again = Path.Combine(_home, "again");
        _ = await RunWithManifestAsync("again", restore.Replace("copies: 3", "copies: 1"), ["restore", "--as-dir", again]);
        Assert.Equal("2 7MB", await ExecuteAsync(await UriAsync(again), RowsAndWorkMem));

        async Task LogInAsync()
        {
            await using var connection = new NpgsqlConnection(ConnectionString(uri) + ";Username=clerk");
            await connection.OpenAsync();
        }
    }

    private Task<ToolResult> UpAsync(string name, string spec, int exitCode = 0) =>
        RunWithManifestAsync(name, spec, ["up", "--dir", Path.Combine(_home, name)], exitCode);

    /// <summary>With the manifest on standard input.</summary>
    private static async Task<ToolResult> RunWithManifestAsync(string name, string spec, string[] command, int exitCode = 0)
    {
        string manifest = $"apiVersion: redoubt.dev/v1alpha1\nkind: DatabaseCluster\nmetadata: {{name: {name}}}\n"
            + $"spec:\n{spec}".ReplaceLineEndings("\n  ");
        var run = await Tool.RunAsync(
            "sh",
            [
                "-c", "printf %s \"$0\" | \"$@\"", manifest, RepositoryLayout.DotnetHost, RepositoryLayout.Service("Redoubt.Cli") + ".dll",
                .. command, "-f", "-", "--port", FreePort(), "--detach",
            ],
            environment: Variables(
                ("AWS_ACCESS_KEY_ID", S3Server.Key), ("AWS_SECRET_ACCESS_KEY", S3Server.Key), ("AWS_EC2_METADATA_DISABLED", "true")));
        Assert.True(run.ExitCode == exitCode, string.Create(CultureInfo.InvariantCulture, $"{run.ExitCode}: {run.Error}{run.Output}"));
        return run;
    }
}

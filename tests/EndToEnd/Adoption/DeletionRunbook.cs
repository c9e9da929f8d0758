using System.Globalization;
using System.Text.RegularExpressions;
using Redoubt.EndToEnd.Pools;
using Redoubt.Shared;

namespace Redoubt.EndToEnd.Adoption;

/// <summary>A user of the cluster <c>notes</c>, with its manifests in a folder and <c>docs/operating/deleted.md</c> at hand.</summary>
internal sealed class DeletionRunbook(Target target, string ns, S3Server s3, string storage) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("redoubt-runbook");
    private readonly string _store = $"objectStore: {{url: 's3://{S3Server.Bucket}/notes', endpoint: '{s3.Endpoint}', secretName: keys}}";

    public Database Notes { get; } = new(target, ns, "notes");

    public void Write(string file, string text) => File.WriteAllText(Path.Combine(_folder.FullName, file), text);

    /// <summary>Starts the cluster, with 100 rows in the table <c>t</c>.</summary>
    public async Task CreateAsync()
    {
        Write("secrets.yaml", "{apiVersion: v1, kind: Secret, metadata: {name: keys}, "
            + $"stringData: {{AWS_ACCESS_KEY_ID: {S3Server.Key}, AWS_SECRET_ACCESS_KEY: {S3Server.Key}}}}}");
        WriteCluster();
        await RunAsync("kubectl -n $NS apply -f secrets.yaml -f cluster.yaml");
        await Notes.IsWholeAsync(Pool.Patience);
        await Notes.SqlAsync("create table t as select generate_series(1, 100) a");
    }

    /// <summary>Loses the rows, deletes the cluster, and restores it to the time before. It ends with 101 rows.</summary>
    public async Task RestoreUnderTheOldNameAsync()
    {
        await CreateAsync();
        await ArchivedAsync();
        string time = ((DateTime)(await Notes.SqlAsync("select clock_timestamp()"))!).ToString("O", CultureInfo.InvariantCulture);
        await Notes.SqlAsync("delete from t");
        await ArchivedAsync();
        await Notes.DeleteAsync("databaseclusters", Notes.Name);

        WriteCluster($"bootstrap: {{restore: {{{_store}, time: '{time}'}}}}");
        await FollowAsync("I deleted the cluster", lines: 1);
        await TakeAdviceAsync("OriginDiffers", "Or delete the volumes with their data: (.*)");
        await Notes.IsWholeAsync(Pool.Patience);
        Assert.Equal(100L, await Notes.SqlAsync("select count(*) from t"));

        // The manifest that has made the volumes adopts them.
        await Notes.SqlAsync("insert into t values (101)");
        await Notes.DeleteAsync("databaseclusters", Notes.Name);
        await FollowAsync("I deleted the cluster");
        Assert.Equal(101L, await Notes.SqlAsync("select count(*) from t"));
    }

    /// <summary>Deletes the namespace, and brings the cluster back from a manifest without a source.</summary>
    public async Task LoseTheNamespaceAsync()
    {
        await ArchivedAsync();
        await Notes.DeleteNamespaceAsync();
        await Notes.NamespaceIsGoneAsync();
        WriteCluster();
        await FollowAsync("I deleted the namespace");
        Assert.Equal(101L, await Notes.SqlAsync("select count(*) from t"));

        // The next sync from Git is accepted.
        await FollowAsync("I deleted the cluster");
    }

    /// <summary>Commits once more, and waits until the archive has that.</summary>
    public async Task ArchivedAsync()
    {
        await Notes.SqlAsync("comment on table t is 'archived'");
        string end = (string)(await Notes.SqlAsync("select pg_current_wal_flush_lsn()::text"))!;
        await Notes.UntilAsync("the archive to have all commits", async () =>
            (string?)(await Notes.ReadAsync())["status"]?["archive"]?["lsn"] is { } lsn
            && await Notes.SqlAsync($"select '{lsn}'::pg_lsn >= '{end}'") is true
            && (await Notes.ConditionAsync("Archiving")).Status == "True");
    }

    /// <summary>Runs the commands under a heading, or some of them, for the cluster or for a pool.</summary>
    public async Task FollowAsync(string heading, Pool? pool = null, int skip = 0, int lines = int.MaxValue)
    {
        var commands = MarkdownCode.ShellLines(Path.Combine(Repository.Root, "docs", "operating", "deleted.md"), heading);
        await RunAsync(string.Join('\n', commands.Skip(skip).Take(lines)), pool);
    }

    /// <summary>Waits for a refusal, and runs the command that a pattern finds in it.</summary>
    public async Task TakeAdviceAsync(string reason, string pattern)
    {
        await Notes.UntilAsync($"the refusal {reason}", async () => (await Notes.ConditionAsync("Ready")).Reason == reason);
        Assert.Empty(await Notes.PodsAsync("compute"));
        string message = (await Notes.ConditionAsync("Ready")).Message!;
        Assert.Matches(pattern, message);
        await RunAsync(Regex.Match(message, pattern).Groups[1].Value);
    }

    public async Task RunAsync(string script, Pool? pool = null)
    {
        Console.WriteLine($"{DateTime.UtcNow:T} {ns}: {script.Split('\n')[0]}");
        string kubectl = await Tool.KubectlAsync();
        await Tool.RunAsync("env", [
            "-C", _folder.FullName, $"KUBECONFIG={target.Kubeconfig}", $"NS={pool?.Namespace ?? ns}",
            $"NAME={(pool is null ? Notes.Name : "shared")}", "sh", "-ec", $"kubectl() {{ command '{kubectl}' \"$@\"; }}\n{script}"]);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private void WriteCluster(string more = "") => Write("cluster.yaml", $$"""
        apiVersion: redoubt.dev/v1alpha1
        kind: DatabaseCluster
        metadata: {name: notes}
        spec: { compute: {resources: {requests: {cpu: 50m, memory: 128Mi} } }, {{storage}}, {{_store}}, {{more}} }
        """);
}

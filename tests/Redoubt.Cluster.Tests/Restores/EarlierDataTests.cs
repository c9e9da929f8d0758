using System.Text.RegularExpressions;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Restores;

/// <summary><c>up</c> creates no empty cluster over the archive of its name, and both ways on work as they are printed.</summary>
[Full]
public sealed class EarlierDataTests
{
    [Fact]
    public async Task A_new_cluster_over_its_own_archive_is_refused_until_it_is_restored_or_starts_over()
    {
        await using var clusters = new CommandClusters();
        await clusters.UpSourceAsync("");
        await clusters.SqlAsync("source", "CREATE TABLE t AS SELECT generate_series(1, 100) a");
        await clusters.ArchivedAsync();
        await clusters.OnAsync("source", "down", "--destroy");
        string[] Up(string name) =>
            ["up", name, "--dir", clusters.Dir(name), "--copies", "1", "--port", FreePort(), "--archive", clusters.Archive, "--detach"];

        var refused = await RunAsync(Up("source"));
        Assert.Equal(1, refused.ExitCode);
        Assert.False(Path.Exists(clusters.Dir("source")));
        foreach (string command in Regex.Match(refused.Error, @"this command: (.*)\. To start").Groups[1].Value.Split(" && "))
        {
            await SucceedAsync([.. command.Split(' ').Skip(1).Select(word => word.Trim('\''))]);
        }

        await SucceedAsync(Up("source"));
        Assert.Equal("100", await clusters.SqlAsync("source", "SELECT count(*) FROM t"));
        await clusters.ArchivedAsync();
        await clusters.OnAsync("source", "down", "--destroy");

        // Another key does not hide the archive.
        await File.WriteAllTextAsync(clusters.Dir("key"), new string('5', 64));
        Assert.Contains("another encryption key", (await RunAsync([.. Up("source"), "--archive-key", clusters.Dir("key")])).Error);

        // Nor does the source that the cluster once began with.
        await File.WriteAllTextAsync(clusters.Dir("m.yaml"), Manifest("bootstrap: {snapshot: {name: first}}"));
        Assert.Contains("holds volume", (await RunAsync([.. Up("source"), "-f", clusters.Dir("m.yaml")])).Error);

        await SucceedAsync([.. Up("source"), "--start-over"]);
        Assert.Equal("True", await clusters.SqlAsync("source", "SELECT to_regclass('t') IS NULL"));

        // Clusters of other names share the URL.
        await SucceedAsync(Up("other"));
    }

    [Fact]
    public async Task No_volume_is_chosen_among_clusters_of_one_name_that_ran_at_the_same_time()
    {
        await using var clusters = new CommandClusters();
        await clusters.UpSourceAsync("");
        string[] Up(string dir) =>
            ["up", "source", "--dir", clusters.Dir(dir), "--copies", "1", "--port", FreePort(), "--archive", clusters.Archive, "--detach"];
        await SucceedAsync([.. Up("staging"), "--start-over"]);
        await SucceedAsync("down", "--dir", clusters.Dir("staging"), "--destroy");
        await clusters.SqlAsync("source", "CREATE TABLE t ()");
        await clusters.OnAsync("source", "down", "--destroy");

        string refusal = (await RunAsync(Up("source"))).Error;
        Assert.Contains("/VOLUME --as source", refusal);
        Assert.Equal(2, Regex.Count(refusal, @"\(cluster source; newest transaction"));
    }

    [Fact]
    public async Task A_restore_refuses_what_up_refuses_in_a_manifest()
    {
        await using var clusters = new CommandClusters();
        await File.WriteAllTextAsync(clusters.Dir("m.yaml"), Manifest("restoreTo: {id: undo, snapshot: good}"));
        var refused = await RunAsync("restore", "-f", clusters.Dir("m.yaml"), "--from", clusters.Archive, "--as-dir", clusters.Dir("a"));
        Assert.Contains("a local cluster does not apply that", refused.Error);
    }

    [Theory]
    [InlineData("import: {secretName: old}", "import start")]
    [InlineData("branch: {name: trial}", "spec.bootstrap.branch")]
    public async Task A_source_that_only_Kubernetes_has_makes_no_empty_cluster(string bootstrap, string said)
    {
        await using var clusters = new CommandClusters();
        await File.WriteAllTextAsync(clusters.Dir("m.yaml"), Manifest($"bootstrap: {{{bootstrap}}}"));
        var refused = await RunAsync("up", "-f", clusters.Dir("m.yaml"), "--dir", clusters.Dir("a"), "--detach");
        Assert.NotEqual(0, refused.ExitCode);
        Assert.Contains(said, refused.Error);
        Assert.False(Path.Exists(clusters.Dir("a")));
    }

    private static string Manifest(string spec) =>
        $"{{apiVersion: redoubt.dev/v1alpha1, kind: DatabaseCluster, metadata: {{name: source}}, spec: {{{spec}}}}}";
}

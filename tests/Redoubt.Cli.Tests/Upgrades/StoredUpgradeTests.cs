using System.Text.Json;
using System.Text.Json.Nodes;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Local.Upgrades;

namespace Redoubt.Cli.Tests.Upgrades;

/// <summary>The folder of a stopped cluster that has been upgraded.</summary>
public sealed class StoredUpgradeTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-upgraded-").FullName;
    private readonly ClusterPaths _paths;
    private readonly ClusterSpec _spec;

    public StoredUpgradeTests()
    {
        _paths = new ClusterPaths(Directory.CreateDirectory(Path.Combine(_home, "orders")).FullName);
        File.Copy(Path.Combine(RepositoryLayout.Root, "tests", "releases", "cluster-format-3", "cluster.json"), _paths.Spec);
        _spec = ClusterSpec.Load(_paths.Spec)!;
    }

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact]
    public void Format_3_keeps_its_volumes_when_it_is_saved()
    {
        var stored = JsonNode.Parse(File.ReadAllText(_paths.Spec))!;
        _spec.Save(_paths.Spec);
        var saved = JsonNode.Parse(File.ReadAllText(_paths.Spec))!;
        Assert.All(
            ["volume", "postgres", "volumeFolder", "gatewayVolume", "kept", "rollback", "fork"],
            member => Assert.True(JsonNode.DeepEquals(stored[member], saved[member]), member));
    }

    [Fact]
    public void A_rollback_forks_a_further_volume_from_the_old_one_and_keeps_both()
    {
        var back = VolumeSwitch.Back(_spec, [new() { Name = "before-rollback", Id = "1" }, new() { Name = "pin", NeededBy = "x" }], []);

        Assert.Equal((17, null), (back.Postgres, back.Rollback));
        Assert.Equal(["before-18", "before-rollback", "before-rollback-2"], back.KeptSnapshots.Select(snapshot => snapshot.Name));
        Assert.Equal(($"{_spec.Volume}", $"{_spec.GatewayVolume}", "0/20000A0"), (back.Fork!.Replaces, back.Fork.Parent, back.Fork.Lsn));
        Assert.Equal(3, back.Kept!.Select(kept => kept.VolumeFolder).Append(back.VolumeFolder).Distinct().Count());
    }

    [Fact]
    public void The_sweep_deletes_only_a_volume_that_is_released_and_neither_named_nor_marked()
    {
        string?[] volumes = [null, _spec.VolumeFolder, "volume-00000001", "volume-00000002", "volume-00000003"];
        foreach (var volume in volumes.Select(name => _paths with { VolumeFolder = name }))
        {
            Directory.CreateDirectory(volume.VolumeFiles);
            Directory.CreateDirectory(Path.Combine(volume.DataOf("storage-0"), "group-0"));
            Directory.CreateDirectory(Path.Combine(volume.DataOf("compute"), "pgdata"));
        }

        File.WriteAllText((_paths with { VolumeFolder = volumes[4] }).Membership, "");
        VolumeFolders.Sweep(_paths, _spec with { Kept = null }, spared: volumes[3]);
        Assert.DoesNotContain(false, Has("storage-0", "group-0"));
        Assert.EndsWith($"{volumes[4]}/volume-released'", Assert.Single(VolumeFolders.Orphans(_paths, _spec)));

        Array.ForEach(volumes, name => VolumeFolders.Release(_paths with { VolumeFolder = name }));
        File.WriteAllText((_paths with { VolumeFolder = volumes[2] }).VolumeMarker, "");

        VolumeFolders.Sweep(_paths, _spec, spared: volumes[3]);
        Assert.Equal([true, true, true, true, false], Has("storage-0", "group-0"));
        Assert.Equal([false, true, false, true, false], Has("compute", "pgdata"));

        VolumeFolders.Sweep(_paths, _spec with { Kept = null });
        Assert.Equal([false, true, true, false, false], Has("storage-0", "group-0"));

        Assert.Empty(ClusterFolder.Destroy(_paths).Foreign);
        Assert.False(Directory.Exists(_paths.Folder));

        IEnumerable<bool> Has(string process, string entry) =>
            volumes.Select(name => Directory.Exists(Path.Combine((_paths with { VolumeFolder = name }).DataOf(process), entry)));
    }

    [Theory]
    [InlineData(2, "Name the new version", "upgrade")]
    [InlineData(2, "Name the new version", "upgrade --rollback --rehearse trial")]
    [InlineData(2, "upgrade --rollback", "upgrade --postgres 17")]
    [InlineData(2, "not supported", "upgrade --postgres 99")]
    [InlineData(2, "not a valid branch name", "upgrade --postgres 18 --rehearse A_B")]
    [InlineData(1, "is not running", "upgrade --postgres 18")]
    [InlineData(1, "--force", "upgrade --rollback")]
    public async Task A_refusal_is_one_sentence_and_changes_nothing(int status, string words, string command)
    {
        string before = await File.ReadAllTextAsync(_paths.Spec);
        var run = await CommandLine.RunAsync(_home, [.. command.Split(' '), "--name", "orders"]);

        Assert.Equal(status, run.ExitCode);
        Assert.Contains(words, Assert.Single(run.Error.Trim().Split('\n')), StringComparison.Ordinal);
        Assert.Equal(before, await File.ReadAllTextAsync(_paths.Spec));
    }

    [Fact]
    public async Task The_status_of_a_stopped_cluster_has_its_rollback_point()
    {
        var run = await CommandLine.RunAsync(_home, "status", "--name", "orders", "-o", "json");

        var upgrade = JsonElement.Parse(run.Output).GetProperty("upgrade");
        Assert.Equal("before-18", upgrade.GetProperty("rollback").GetProperty("snapshot").GetString());
    }
}

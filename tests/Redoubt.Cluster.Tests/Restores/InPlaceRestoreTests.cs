using Redoubt.Archive;
using Redoubt.Archive.Targets;
using Redoubt.Local;
using Redoubt.Local.Archives;
using Redoubt.Local.Clusters;
using Redoubt.Orchestration.Restores;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Restores;

/// <summary>An in-place restore of a damaged archive, and one that is killed.</summary>
public sealed class InPlaceRestoreTests : IAsyncDisposable
{
    private const string Orders = "SELECT count(*) FROM pg_database WHERE datname = 'orders'";
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-in-place-").FullName;

    public InPlaceRestoreTests() => File.SetUnixFileMode(_home, (UnixFileMode)0b111_101_101);

    public async ValueTask DisposeAsync()
    {
        await StopAsync(Directory.GetDirectories(_home));
        Directory.Delete(_home, recursive: true);
    }

    [Fact]
    public async Task Damage_refuses_the_restore_and_its_resumption_and_no_session_ends()
    {
        var source = await ArchivedSource.CopyToAsync(_home);
        await SucceedAsync("up", "--dir", source.Dir, "--port", FreePort(), "--archive", "none", "--detach");
        await using var session = await OpenAsync(await UriAsync(source.Dir));
        await KillAfterAsync(source, InPlace.Step.Record);
        await FlipAsync(Objects(source, "packs")[0]);

        foreach (string[] command in (string[][])[["up"], ["restore", "--in-place", "--from", $"file://{source.Archive}"]])
        {
            var refused = await RunAsync([.. command, "--dir", source.Dir, "--detach"]);
            Assert.True(refused.ExitCode == 1 && refused.Error.Contains("is unchanged", StringComparison.Ordinal), refused.Error);
            Assert.Equal([source.Archive, source.Dir], Directory.GetDirectories(_home).Order(StringComparer.Ordinal));
        }

        await using var query = new Npgsql.NpgsqlCommand(Orders, session);
        Assert.Equal(0L, await query.ExecuteScalarAsync());
    }

    [Fact]
    public async Task Every_object_that_is_needed_fails_the_proof_when_it_is_damaged_or_missing()
    {
        var source = await ArchivedSource.CopyToAsync(_home);
        using var found = await ArchiveLocator.OpenAsync($"file://{source.Archive}", null, null, default);
        var (end, proof) = (await new RestorePlanner(found.Archive).EndAsync(default), new TargetProof(found.Archive));
        var wal = await LogChain.FollowAsync(found.Archive, 0, end.Base.GroupEnd, default).Where(piece => piece.To > piece.From)
            .Select(piece => piece.Name).ToListAsync();
        Assert.NotEmpty(wal);
        foreach (string name in wal.Concat(end.Base.Objects.Select(id => VolumeArchive.PartName(0, id))))
        {
            string file = Path.Combine(source.Archive, found.Archive.Volume, name);
            byte[] sound = await File.ReadAllBytesAsync(file);
            await FlipAsync(file);
            await AssertRefusedAsync(name);
            File.Delete(file);
            await AssertRefusedAsync(name);
            await File.WriteAllBytesAsync(file, sound);
        }

        await proof.RequireRestorableAsync(end.Base.At, end.At, default);
        await proof.RequireEndAsync(end.Base.At, default);

        async Task AssertRefusedAsync(string name)
        {
            await Assert.ThrowsAsync<ArchiveException>(() => proof.RequireRestorableAsync(end.Base.At, end.At, default));
            Assert.Equal(wal.Contains(name), await Record.ExceptionAsync(() => proof.RequireEndAsync(end.Base.At, default)) is not null);

            // A standby cluster does not need what it has replayed.
            await proof.RequireEndAsync(end.At, default);
        }
    }

    [Theory]
    [InlineData(nameof(InPlace.Step.Record), true)]
    [InlineData(nameof(InPlace.Step.StopComputes), false)]
    [InlineData(nameof(InPlace.Step.KeepPresent), true)]
    [InlineData(nameof(InPlace.Step.KeepPresent), false)]
    [InlineData(nameof(InPlace.Step.Switch), true)]
    public async Task After_a_kill_the_status_says_so_and_the_same_command_or_up_finishes_it(string step, bool isRepeated)
    {
        var source = await ArchivedSource.CopyToAsync(_home);
        var before = await KillAfterAsync(source, Enum.Parse<InPlace.Step>(step));
        Assert.Contains("is unfinished", await SucceedAsync("status", "--dir", source.Dir, "-o", "json"), StringComparison.Ordinal);

        string[] command = isRepeated ? ["restore", "--in-place", "--to-time", source.BeforeDrop] : ["up"];
        await SucceedAsync([.. command, "--dir", source.Dir, "--detach"]);
        Assert.Equal(1L, await ExecuteAsync(await UriAsync(source.Dir), Orders));
        Assert.Null(InPlaceRecord.Unfinished(new ClusterPaths(source.Dir)));
        var kept = new ClusterPaths(Assert.Single(Directory.GetDirectories(_home).Except([source.Archive, source.Dir]))).TryLoad()!;
        Assert.Equal(("kept", before.Volume, null), (kept.Name, kept.Volume, kept.Archive));
    }

    [Fact, Quick]
    public void Between_the_renames_a_record_of_format_1_keeps_new_clusters_out_of_the_folder()
    {
        var paths = new ClusterPaths(Path.Combine(_home, "demo"));
        var kept = new ClusterPaths(Directory.CreateDirectory(paths.Folder + "-until-20260301113000").FullName);
        new ClusterSpec { Name = "demo", Volume = Guid.Parse("11111111-2222-3333-4444-555555555555") }.Save(kept.Spec);
        File.Copy(
            Path.Combine(ReleaseFixture.Releases, "in-place-format-1", "in-place.json"),
            Path.Combine(Directory.CreateDirectory(Path.Combine(_home, ".demo.restoring")).FullName, "in-place.json"));

        var refusal = Assert.Throws<CliException>(() => Local.Snapshots.SnapshotRestore.RequireNew("demo", paths));
        Assert.StartsWith("The in-place restore of demo to 0/1A2B3C4 is unfinished", refusal.Message, StringComparison.Ordinal);
        Directory.Delete(kept.Folder, recursive: true);
        Assert.Null(ClusterSpec.Load(paths.Spec));
    }

    private static string[] Objects(ArchivedSource source, string folder) =>
        Directory.GetFiles(Path.Combine(Directory.GetDirectories(source.Archive).Single(), folder, "0"));

    private static async Task FlipAsync(string file)
    {
        byte[] bytes = await File.ReadAllBytesAsync(file);
        bytes[bytes.Length / 2] ^= 0xFF;
        await File.WriteAllBytesAsync(file, bytes);
    }

    /// <summary>Takes the command's steps up to one, and then only drops their locks, as a kill does.</summary>
    /// <returns>The cluster as it was.</returns>
    private static async Task<ClusterSpec> KillAfterAsync(ArchivedSource source, InPlace.Step last)
    {
        var paths = new ClusterPaths(source.Dir);
        var before = paths.TryLoad()!;
        using var archive = await ArchiveLocator.OpenAsync($"file://{source.Archive}", null, null, default);
        var time = Control.Values.PointInTime.Parse(source.BeforeDrop, DateTimeOffset.UtcNow);
        var point = await new RestorePlanner(archive.Archive).AtTimeAsync(time, default);
        var spec = ArchiveRestore.Of(before with { Volume = Guid.NewGuid() }, archive, point, follows: false);
        using var steps = new InPlaceSteps(
            paths, new(InPlaceRecord.CurrentFormat, before.Name, before.Volume, "kept", $"{new Wal.Lsn(point.At)}", source.BeforeDrop));
        steps.Claim(prepared => ArchiveRestore.Write(prepared, spec, archive, point));
        while (InPlace.Plan(await steps.ObserveAsync(default)) is [var step] && step <= last)
        {
            await steps.DoAsync(step, default);
        }

        return before;
    }
}

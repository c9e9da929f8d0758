using System.Collections.Concurrent;
using Redoubt.Local.Toolchain;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests;

/// <summary>The disks of a stopped volume that holds a new database. A test run makes one for each shape and version.</summary>
/// <param name="Id">The volume's id, which its copies share. Each copy has a CA of its own, so they cannot reach each other.</param>
/// <param name="Folder">Holds the storage folders and the membership record.</param>
internal sealed record VolumeTemplate(string Id, string Folder)
{
    private static readonly ConcurrentDictionary<(VolumeShape, int), Lazy<Task<VolumeTemplate>>> Made = new();

    public static Task<VolumeTemplate> GetAsync(VolumeShape shape, int version) =>
        Made.GetOrAdd((shape, version), _ => new(() => SharedSetup.RunAsync(() => MakeAsync(shape, version)))).Value;

    public Task CopyToAsync(string folder) => CopyAsync(Directory.GetFileSystemEntries(Folder), folder);

    private static async Task<VolumeTemplate> MakeAsync(VolumeShape shape, int version)
    {
        await using var volume = await RealVolume.StartEmptyAsync(shape, version);
        var agent = await volume.StartAgentAsync("template", new Dictionary<string, string> { ["REDOUBT_CACHE_WARMING"] = "0" });
        Assert.Equal(0, await agent.StopAsync());
        int[] copies = [.. Enumerable.Range(0, shape.Copies)];
        for (int group = 0; group < shape.Groups; group++)
        {
            var states = await Task.WhenAll(copies.Select(copy => volume.WhenStorageAsync(copy, group, "the membership", s => s.Joined)));
            ulong end = states.Max(state => state.Scl);
            await Task.WhenAll(
                copies.Select(copy => volume.WhenStorageAsync(copy, group, "all WAL", s => s.Scl >= end && s.Applied >= s.GroupVdl)));
        }

        await Task.WhenAll(copies.Select(copy => volume.StopStorageAsync(copy, cleanly: true)));
        string folder = Directory.CreateTempSubdirectory("redoubt-template-").FullName;
        SharedFolders.DeleteAtEnd(folder);
        await CopyAsync([.. copies.Select(volume.StorageFolder), volume.MembershipFile], folder);
        return new VolumeTemplate(volume.Id, folder);
    }

    private static async Task CopyAsync(string[] entries, string folder)
    {
        var copied = await Tool.RunAsync("cp", ["-a", .. entries, folder]);
        Assert.True(copied.ExitCode == 0, copied.Error);
    }
}

using System.Collections.Concurrent;
using Redoubt.Local.Clusters;

namespace Redoubt.Cluster.Tests;

/// <summary>
/// The storage of a new, stopped cluster. It is made once for each shape, and a copy of it starts without initdb and import.
/// </summary>
/// <remarks>
/// All copies of a template have its volume id and system identifier, so two of them must not share an archive. Each gets its own CA and
/// ports when it starts, so none can reach another's storage.
/// </remarks>
internal sealed class ClusterTemplate(ClusterPaths files, ClusterSpec shape)
{
    private static readonly ConcurrentDictionary<(int Copies, int Groups, int Postgres), Lazy<Task<ClusterTemplate>>> Made = [];

    private ClusterSpec Shape => shape;

    /// <summary>As <see cref="TestCluster.StartAsync"/>, which is cheaper only for a shape that no other test has.</summary>
    public static async Task<TestCluster> StartAsync(
        int copies = 3, int groups = 1, int? postgres = null, int replicas = 0, IReadOnlyDictionary<string, string>? parameters = null,
        Action<ClusterPaths>? prepare = null, int cacheSizeMb = 0, Func<ClusterSpec, ClusterSpec>? change = null)
    {
        var template = await OfAsync(copies, groups, postgres ?? TestMajor.Default);
        return await TestCluster.StartAsync(
            copies, groups, postgres, replicas, parameters,
            paths =>
            {
                prepare?.Invoke(paths);
                template.CopyTo(paths);
            },
            cacheSizeMb,
            spec => (change?.Invoke(spec) ?? spec) with { Volume = template.Shape.Volume });
    }

    /// <summary>Puts a stopped cluster into a new folder, and runs <c>up</c> on it with further options.</summary>
    /// <returns>The primary's URI.</returns>
    public static async Task<string> UpAsync(string dir, int copies = 1, int groups = 1, params string[] options)
    {
        await PlaceAsync(dir, Path.GetFileName(dir), copies, groups);
        await Commands.SucceedAsync(["up", "--dir", dir, "--port", Commands.FreePort(), "--detach", .. options]);
        return await Commands.UriAsync(dir);
    }

    /// <summary>Puts a stopped cluster into a new folder.</summary>
    public static async Task PlaceAsync(string dir, string name, int copies = 1, int groups = 1, int? postgres = null)
    {
        var (template, paths) = (await OfAsync(copies, groups, postgres ?? TestMajor.Default), new ClusterPaths(dir));
        Directory.CreateDirectory(dir);
        File.SetUnixFileMode(dir, (UnixFileMode)0b111_101_101);
        template.CopyTo(paths);
        (template.Shape with { Name = name }).Save(paths.Spec);
    }

    private static Task<ClusterTemplate> OfAsync(int copies, int groups, int postgres) =>
        Made.GetOrAdd((copies, groups, postgres), _ => new(() => SharedSetup.RunAsync(() => MakeAsync(copies, groups, postgres)))).Value;

    private static async Task<ClusterTemplate> MakeAsync(int copies, int groups, int postgres)
    {
        var files = new ClusterPaths(SharedFolders.Create());
        await using var cluster = await TestCluster.StartAsync(copies, groups, postgres);
        await cluster.StopAsync();
        for (int copy = 0; copy < copies; copy++)
        {
            Directory.Move(cluster.Paths.Process($"storage-{copy}"), files.Process($"storage-{copy}"));

            // It is most of the bytes, and storage makes one for the size of its own disk.
            File.Delete(Path.Combine(files.Process($"storage-{copy}"), "ballast"));
        }

        File.Move(cluster.Paths.Membership, files.Membership);
        File.Move(cluster.Paths.VolumeMarker, files.VolumeMarker);
        return new ClusterTemplate(
            files, new ClusterSpec { Name = "template", Volume = cluster.Volume, Copies = copies, Groups = groups, Postgres = postgres });
    }

    private void CopyTo(ClusterPaths paths)
    {
        for (int copy = 0; copy < shape.Copies; copy++)
        {
            SharedFolders.Copy(files.Process($"storage-{copy}"), paths.Process($"storage-{copy}"));
        }

        File.Copy(files.Membership, paths.Membership);
        File.Copy(files.VolumeMarker, paths.VolumeMarker);
    }
}

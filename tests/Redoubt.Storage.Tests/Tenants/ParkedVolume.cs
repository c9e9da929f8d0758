using System.Net.Http.Json;
using System.Text.Json;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Tests.Tenants;

/// <summary>A <see cref="TestVolume"/> whose copies park as the tenants of a pool do.</summary>
internal static class ParkedVolume
{
    public static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(100);

    public static Task<TestVolume> StartAsync(int copies, Func<StorageOptions, StorageOptions>? change = null) =>
        TestVolume.StartAsync(copies, change: options => (change ?? (same => same))(options with
        {
            IsShared = true,
            IdleAfter = Soon,
            IdleUpkeepEvery = TimeSpan.FromSeconds(1),
            BranchLinger = Soon,
            RehearseAfter = TimeSpan.FromDays(1),
            ScrubBytesPerSecond = 1 << 20,
        }));

    public static Segment Segment(this TestVolume volume, int copy) => volume.Server(copy).Host.Segments[0];

    public static string[] Files(this TestVolume volume, int copy, string pattern) =>
        [.. Directory.GetFiles(volume.DataDir(copy), pattern, SearchOption.AllDirectories).Order(StringComparer.Ordinal)];

    /// <summary>Until these copies say that they are parked, and the kernel knows of no open file of their segments.</summary>
    public static Task UntilParkedAsync(this TestVolume volume, params int[] copies) => TestVolume.Until(
        () => Task.FromResult(copies.All(copy => volume.Server(copy).Host.IsParked && !HasOpenSegment(volume.DataDir(copy)))),
        "the copies are parked", TestVolume.BackgroundPatience);

    /// <summary>Until a copy stays parked through polls and maintenance. Each opening of a store leaves another manifest.</summary>
    public static Task UntilLeftAloneAsync(this TestVolume volume, int copy) => TestVolume.Until(
        async () =>
        {
            await volume.UntilParkedAsync(copy);
            string[] manifests = volume.Files(copy, "MANIFEST-*");
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = volume.Server(copy).HttpEndpoint };
            await http.GetFromJsonAsync<JsonElement>("status");
            await volume.Client(copy).GetProcessStateAsync(new ProcessStateRequest());
            bool isReported = (await http.GetStringAsync("metrics")).Contains("\nredoubt_storage_parked 1", StringComparison.Ordinal);
            await volume.RoundsAsync(copy, 2);
            return isReported && volume.Server(copy).Host.IsParked && manifests.SequenceEqual(volume.Files(copy, "MANIFEST-*"));
        },
        "nothing opens the parked copy");

    /// <summary>Waits for so many rounds of maintenance.</summary>
    public static Task RoundsAsync(this TestVolume volume, int copy, int rounds)
    {
        var root = volume.Server(copy).Host.Root;
        int last = root.Upkeeps + rounds;
        return TestVolume.Until(() => Task.FromResult(root.Upkeeps >= last), "maintenance runs", TestVolume.BackgroundPatience);
    }

    private static bool HasOpenSegment(string folder) => Directory.GetFileSystemEntries("/proc/self/fd").Any(
        link => new FileInfo(link).LinkTarget is { } path && path.StartsWith(folder, StringComparison.Ordinal) && path.Contains("/group-"));
}

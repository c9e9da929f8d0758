namespace Redoubt.Storage.Tests;

/// <summary>What docs/operating/monitoring.md names is served.</summary>
public sealed class MetricsTests
{
    private static readonly string[] Names =
    [
        "scl_bytes{group=\"0\"}", "vdl_bytes{group=\"0\"}", "apply_lag_bytes{group=\"0\"}", "log_file_bytes{group=\"0\"}",
        "page_store_bytes{group=\"0\"}", "repairing{group=\"0\"}", "fsync_seconds_count{group=\"0\"}",
        "scrubbed_bytes_total{group=\"0\",what=\"log\"}", "scrubbed_bytes_total{group=\"0\",what=\"rows\"}",
        "cache_hits_total{group=\"0\"}", "cache_misses_total{group=\"0\"}",
    ];

    [Fact]
    public async Task They_are_served_from_the_start()
    {
        await using var volume = await TestVolume.StartAsync(1);
        string metrics = await ReadAsync(volume);
        Assert.All(Names, name => Assert.Contains("\nredoubt_storage_" + name, metrics, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Log_that_is_written_and_the_room_on_the_disk_are_measured()
    {
        await using var volume = await TestVolume.StartAsync(1, change: o => o with { ScrubBytesPerSecond = 1 << 20 });
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync([0]);
        await writer.SendAsync(0, writer.Frame(TestRecords.LogicalMessage(100)));
        await writer.UntilAcked(0, writer.End);
        foreach (string name in new[] { "scl_bytes{group=\"0\"}", "fsync_seconds_count{group=\"0\"}", "scrubbed_bytes_total{group=\"0\",what=\"log\"}", "disk_bytes", "disk_free_bytes" })
        {
            await TestVolume.Until(async () => Value(await ReadAsync(volume), name) > 0, name);
        }
    }

    private static async Task<string> ReadAsync(TestVolume volume)
    {
        using var http = new HttpClient();
        return await http.GetStringAsync(new Uri(volume.Server(0).HttpEndpoint, "/metrics"));
    }

    private static double Value(string text, string name)
    {
        string prefix = $"redoubt_storage_{name} ";
        string line = text.Split('\n').First(l => l.StartsWith(prefix, StringComparison.Ordinal));
        return double.Parse(line[prefix.Length..], System.Globalization.CultureInfo.InvariantCulture);
    }
}

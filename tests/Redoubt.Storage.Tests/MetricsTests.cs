namespace Redoubt.Storage.Tests;

/// <summary>What docs/operating/monitoring.md names is served.</summary>
public sealed class MetricsTests
{
    [Theory]
    [InlineData("scl_bytes{group=\"0\"}")]
    [InlineData("vdl_bytes{group=\"0\"}")]
    [InlineData("apply_lag_bytes{group=\"0\"}")]
    [InlineData("log_file_bytes{group=\"0\"}")]
    [InlineData("page_store_bytes{group=\"0\"}")]
    [InlineData("repairing{group=\"0\"}")]
    [InlineData("fsync_seconds_count{group=\"0\"}")]
    [InlineData("scrubbed_bytes_total{group=\"0\",what=\"log\"}")]
    [InlineData("scrubbed_bytes_total{group=\"0\",what=\"rows\"}")]
    [InlineData("cache_hits_total{group=\"0\"}")]
    [InlineData("cache_misses_total{group=\"0\"}")]
    public async Task It_is_served(string name)
    {
        await using var volume = await TestVolume.StartAsync(1);
        Assert.Contains("\nredoubt_storage_" + name, await ReadAsync(volume), StringComparison.Ordinal);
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

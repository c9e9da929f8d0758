using Redoubt.Local.Toolchain;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests;

/// <summary>The agent's status says what pgshim misses in a build of PostgreSQL.</summary>
[Full]
public sealed class UnknownBuildTests
{
    [Fact]
    public async Task Status_names_a_feature_that_is_off_and_why_PostgreSQL_does_not_start()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1));
        string stock = await PostgresBinaries.EnsureAsync(17), folder = Path.GetDirectoryName(volume.StorageFolder(0))!;

        var primary = await volume.StartAgentAsync("primary", Without("FetchPreparedStatement"));
        Assert.Equal(
            "Session moves are off, so a switchover or a restart ends every session: "
            + "this PostgreSQL does not export FetchPreparedStatement",
            Assert.Single((await primary.StatusAsync()).GetProperty("disabledFeatures").EnumerateArray()).GetString());
        await primary.StopAsync();

        var refused = await volume.StartAgentAsync("refused", Without("XLogSetRecordFlags"), untilReady: false);
        await refused.WhenAsync("the reason", status => status.GetProperty("lastWords").GetString()!
            .Contains("safely, because it does not export XLogSetRecordFlags", StringComparison.Ordinal));

        Dictionary<string, string> Without(string symbol) =>
            new() { ["REDOUBT_PG_BIN"] = AlteredPostgres.Without(stock, Path.Combine(folder, symbol), symbol) };
    }
}

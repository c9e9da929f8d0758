using System.Globalization;
using System.Text.Json;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;

namespace Redoubt.Compute.Tests;

/// <summary>Several protection groups of which some have nothing to do for long: the whole volume stays readable, and opens after whatever was stopped.</summary>
[Full]
public class GroupsTests
{
    /// <summary>Goes to group 0 alone: one entry, no page.</summary>
    private const string Message = "SELECT count(pg_logical_emit_message(false, 'x', repeat('x', 400000)))";

    private const ulong FirstRecord = VdlRecovery.FirstRecord;

    private static readonly Dictionary<string, string> SmallLog = new()
    {
        ["REDOUBT_LOG_RETENTION_MB"] = "0",
        ["REDOUBT_LOG_FILE_MB"] = "1",
        ["REDOUBT_SCRUB_MB_PER_S"] = "0",
    };

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public async Task A_volume_without_the_beginning_of_its_log_opens_after_all_of_it_was_stopped_and_after_all_copies_were_rebuilt(int groups, bool cleanly)
    {
        await using var volume = await RealVolume.StartAsync(VolumeShape.ForCopies(3, groups), storageSettings: SmallLog);
        var first = await StartAsync(volume);
        string sum = await FillAndTrimAsync(volume, first, groups);
        await StopAllAsync(volume, first, cleanly);
        for (int copy = 0; copy < 3; copy++)
        {
            volume.StartStorage(copy);
        }

        var second = await StartAsync(volume);
        Assert.Equal(sum, await second.QueryAsync("SELECT sum(v) FROM t"));
        await second.ExecuteAsync("UPDATE t SET v = v + 1");

        // From here on all groups but one are quiet, and of their log nothing is left on copies that are rebuilt from pages.
        await second.QueryAsync(Message + " FROM generate_series(1, 5)");
        for (int copy = 0; copy < 3; copy++)
        {
            await RebuildAsync(volume, copy, groups);
        }

        second.KillAndWipe();
        var third = await StartAsync(volume);
        Assert.Equal(Text(Number(sum) + 20_000), await third.QueryAsync("SELECT sum(v) FROM t"));
        await third.ExecuteAsync("UPDATE t SET v = v + 1");
        Assert.Equal(0, await third.StopAsync());
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task An_idle_night_of_some_groups_costs_no_read_and_no_start(int groups)
    {
        await using var volume = await RealVolume.StartAsync(VolumeShape.ForCopies(3, groups));
        var first = await StartAsync(volume, horizonAgeMs: 1000);
        foreach (string table in (string[])["t", "u"])
        {
            await first.ExecuteAsync($"CREATE TABLE {table} AS SELECT g id, g v FROM generate_series(1, 30000) g");
            await first.QueryAsync($"SELECT count(*) FROM {table}");
        }

        await first.ExecuteAsync("CHECKPOINT");
        await NightAsync(volume, first, groups);
        first.KillAndWipe();

        // What the horizon has passed while the groups were quiet is readable by a new compute, and by one that was up all night.
        var second = await StartAsync(volume, horizonAgeMs: 1000);
        Assert.Equal("450015000", await second.QueryAsync("SELECT sum(v) FROM t"));
        await second.ExecuteAsync("CHECKPOINT");
        await NightAsync(volume, second, groups);
        Assert.Equal("450015000", await second.QueryAsync("SELECT sum(v) FROM u"));
        await second.ExecuteAsync("UPDATE u SET v = v + 1");
        Assert.Equal(0, await second.StopAsync());
        var third = await StartAsync(volume, horizonAgeMs: 1000);
        Assert.Equal("450045000", await third.QueryAsync("SELECT sum(v) FROM u"));
        Assert.Equal(0, await third.StopAsync());
    }

    private static Task<RealAgent> StartAsync(RealVolume volume, int horizonAgeMs = 60_000) => volume.StartAgentAsync("compute", new Dictionary<string, string>
    {
        ["REDOUBT_HORIZON_AGE_MS"] = Text(horizonAgeMs),
        ["REDOUBT_PAGE_TIMEOUT_MS"] = "10000",
        ["REDOUBT_CACHE_WARMING"] = "0", // pages must come from storage when they are read
        ["REDOUBT_PARAMETERS_FILE"] = volume.WriteFile("parameters", "autovacuum = 'off'\n"),
    });

    /// <summary>A copy loses its disk and gets everything from its peers.</summary>
    private static async Task RebuildAsync(RealVolume volume, int copy, int groups)
    {
        var ends = new ulong[groups];
        for (int g = 0; g < groups; g++)
        {
            ends[g] = (await volume.WhenStorageAsync((copy + 1) % 3, g, "a complete copy", s => s.State == "complete")).Scl;
        }

        await volume.StopStorageAsync(copy, cleanly: false);
        volume.StartStorage(copy, wiped: true);
        for (int g = 0; g < groups; g++)
        {
            await volume.WhenStorageAsync(copy, g, "a rebuilt copy", s => s.Joined && s.State == "complete" && s.Scl >= ends[g] && s.LogStart > FirstRecord);
        }
    }

    /// <summary>A table in all groups; afterwards no copy has the beginning of its log any more, and only group 0 has log of late.</summary>
    private static async Task<string> FillAndTrimAsync(RealVolume volume, RealAgent agent, int groups)
    {
        await agent.ExecuteAsync("CREATE TABLE t AS SELECT g id, g v, repeat('x', 200) pad FROM generate_series(1, 20000) g");
        await agent.QueryAsync(Message + " FROM generate_series(1, 180)");
        await agent.ExecuteAsync("UPDATE t SET v = v + 1");
        await agent.ExecuteAsync("CHECKPOINT");
        for (int copy = 0; copy < 3; copy++)
        {
            for (int g = 0; g < groups; g++)
            {
                await volume.WhenStorageAsync(copy, g, "trimmed log", s => s.LogStart > FirstRecord);
            }
        }

        await agent.QueryAsync(Message + " FROM generate_series(1, 5)");
        return await agent.QueryAsync("SELECT sum(v) FROM t");
    }

    private static async Task StopAllAsync(RealVolume volume, RealAgent agent, bool cleanly)
    {
        if (cleanly)
        {
            Assert.Equal(0, await agent.StopAsync());
        }
        else
        {
            agent.Kill();
        }

        for (int copy = 0; copy < 3; copy++)
        {
            await volume.StopStorageAsync(copy, cleanly);
        }
    }

    /// <summary>Time and log of group 0 pass until every copy of the others has a horizon above all that it has.</summary>
    private static async Task NightAsync(RealVolume volume, RealAgent agent, int groups)
    {
        await agent.QueryAsync(Message + " FROM generate_series(1, 60)");
        for (int copy = 0; copy < 3; copy++)
        {
            for (int g = 1; g < groups; g++)
            {
                int group = g;
                await volume.WhenStorageAsync(copy, g, "a horizon above its log", s => Horizon(volume, copy, group) > s.Scl);
            }
        }
    }

    private static ulong Horizon(RealVolume volume, int copy, int group)
    {
        string file = File.ReadAllText(Path.Combine(volume.StorageFolder(copy), $"group-{group}", "segment"));
        using var document = JsonDocument.Parse(file[file.IndexOf('\n', StringComparison.Ordinal)..]);
        return document.RootElement.GetProperty("Horizon").GetUInt64();
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}

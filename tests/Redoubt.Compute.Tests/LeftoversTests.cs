using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests;

/// <summary>What a killed PostgreSQL had outside its data directory goes: nobody else would take it away, and a machine has only so much of it.</summary>
[Full]
public sealed partial class LeftoversTests
{
    [Fact]
    public async Task However_a_life_ends_its_shared_memory_is_gone_when_the_next_one_is_ready()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var agent = await volume.StartAgentAsync("compute");
        await agent.ExecuteAsync("CREATE TABLE t AS SELECT generate_series(1, 20000) AS i");
        foreach (string how in new[] { "agent", "postmaster", "agent", "postmaster", "stop" })
        {
            var status = await agent.StatusAsync();
            int postmaster = status.GetProperty("postgresPid").GetInt32();
            ulong epoch = status.GetProperty("epoch").GetUInt64();
            await using var session = new Npgsql.NpgsqlConnection(agent.ConnectionString);
            await session.OpenAsync(TestContext.Current.CancellationToken);
            var (files, segments) = await MemoryOfAsync(postmaster, session.ProcessID);
            Assert.NotEmpty(files);
            Assert.Single(segments);

            if (how == "postmaster")
            {
                Process.GetProcessById(postmaster).Kill();
                await agent.WhenAsync("the next life", s => s.GetProperty("epoch").GetUInt64() > epoch && s.GetProperty("state").GetString() == "ready");
            }
            else
            {
                if (how == "agent")
                {
                    agent.Kill();
                }
                else
                {
                    Assert.Equal(0, await agent.StopAsync());
                }

                agent = await volume.StartAgentAsync("compute");
            }

            Assert.All(files, file => Assert.False(File.Exists(file), $"{how}: {file} is still there"));
            Assert.DoesNotContain(await SegmentIdsAsync(), segments.Contains);
        }
    }

    [Fact]
    public async Task Who_waits_for_a_quorum_that_nobody_can_tell_him_of_any_more_ends()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var agent = await volume.StartAgentAsync("compute");
        await agent.ExecuteAsync("CREATE TABLE t AS SELECT 1 AS i");
        await using var session = new Npgsql.NpgsqlConnection(agent.ConnectionString);
        await session.OpenAsync(TestContext.Current.CancellationToken);
        await using var insert = new Npgsql.NpgsqlCommand("INSERT INTO t VALUES (2)", session);
        await insert.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        string backend = $"/proc/{session.ProcessID}";
        await volume.StopStorageAsync(0, cleanly: false);
        var inserting = insert.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        await Wait.UntilAsync("the commit to wait", () => File.ReadAllText($"{backend}/wchan").Contains("futex", StringComparison.Ordinal));
        agent.Kill();
        await Wait.UntilAsync("the backend to end", () => !Directory.Exists(backend));
        await Assert.ThrowsAnyAsync<Npgsql.NpgsqlException>(() => inserting);
    }

    /// <summary>Files and System V segments that the processes map.</summary>
    private static async Task<(HashSet<string> Files, HashSet<int> Segments)> MemoryOfAsync(params int[] processes)
    {
        var files = new HashSet<string>();
        var segments = new HashSet<int>();
        foreach (int pid in processes)
        {
            foreach (string line in await File.ReadAllLinesAsync($"/proc/{pid}/maps", TestContext.Current.CancellationToken))
            {
                if (Segment().Match(line) is { Success: true } segment)
                {
                    segments.Add(int.Parse(segment.Groups[1].Value, CultureInfo.InvariantCulture));
                }
                else if (SharedFile().Match(line) is { Success: true } mapped)
                {
                    files.Add(mapped.Value);
                }
            }
        }

        return (files, segments);
    }

    private static async Task<int[]> SegmentIdsAsync() =>
    [
        .. from line in (await File.ReadAllLinesAsync("/proc/sysvipc/shm", TestContext.Current.CancellationToken)).Skip(1)
           select int.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture),
    ];

    // The agent's own are made anew under the same names.
    [GeneratedRegex(@"/dev/shm/\S*PostgreSQL\.\d+$")]
    private static partial Regex SharedFile();

    // The inode of a System V mapping is the segment's id.
    [GeneratedRegex(@" (\d+) +/SYSV[0-9a-f]{8}")]
    private static partial Regex Segment();
}

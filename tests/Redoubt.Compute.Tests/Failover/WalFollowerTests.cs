using Redoubt.Local.Toolchain;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests.Failover;

/// <summary>What a physical follower has received stays valid through a crash of the primary.</summary>
[Full]
public sealed class WalFollowerTests
{
    private const string LongRecord = "SELECT pg_logical_emit_message(false, 'long', repeat('y', 17000000))::text";

    [Fact]
    public async Task A_record_that_crosses_a_file_leaves_the_primary_only_when_it_is_whole()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var agent = await volume.StartAgentAsync("one");
        string bin = await PostgresBinaries.EnsureAsync(17), files = Directory.CreateDirectory(agent.Folder + "-received").FullName;
        await agent.ExecuteAsync("SELECT pg_switch_wal()");
        await agent.ExecuteAsync("CHECKPOINT");
        string began = await agent.QueryAsync("SELECT lsn::text FROM pg_create_physical_replication_slot('follower', true)");
        var received = await ReceiveAsync();

        // The WAL writer flushes all but the last page of such a record. A commit flushes the rest.
        await WhenSentInPartAsync(await agent.QueryAsync(LongRecord));
        await CommitAsync("before");
        await WhenSentInPartAsync(await agent.QueryAsync(LongRecord));
        agent.KillAndWipe();
        await received;

        agent = await volume.StartAgentAsync("two");
        await CommitAsync("after");
        string ended = await agent.QueryAsync("SELECT pg_switch_wal()::text");
        await agent.ExecuteAsync("SELECT pg_logical_emit_message(true, 'next file', '')");
        var rest = await await ReceiveAsync($"--endpos={WalAddress.SwitchEnd(Lsn.Parse(ended))}");
        Assert.True(rest.ExitCode == 0, rest.Error);

        var dump = await Tool.RunAsync($"{bin}/pg_waldump", ["-p", files, "-s", began, "-e", ended]);
        Assert.True(dump.ExitCode == 0, dump.Error);
        Assert.Matches("(?s)prefix \"before\".*prefix \"after\"", dump.Output);

        Task CommitAsync(string prefix) => agent.ExecuteAsync($"SELECT pg_logical_emit_message(true, '{prefix}', '')");

        Task WhenSentInPartAsync(string end) => Wait.UntilAsync(
            "the walsender to reach the record's last page",
            async () => await agent.QueryAsync($"SELECT count(*) FROM pg_stat_replication WHERE '{end}' - sent_lsn <= 8192") == "1");

        async Task<Task<ToolResult>> ReceiveAsync(params string[] more) => Tool.RunAsync(
            $"{bin}/pg_receivewal",
            ["-h", "127.0.0.1", "-p", await agent.QueryAsync("SHOW port"), "-U", "postgres", "-S", "follower", "-D", files, "-n", .. more]);
    }
}

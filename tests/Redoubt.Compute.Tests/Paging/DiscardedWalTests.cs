using System.Security.Cryptography;
using Redoubt.Compute.Cache;
using Redoubt.Control.Environments;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests.Paging;

/// <summary>The primary's finished WAL files leave its disk, and read as PostgreSQL wrote them.</summary>
[Full]
public sealed class DiscardedWalTests
{
    private static readonly Dictionary<string, string> History = new()
    {
        [Variables.HistoryWindowMs] = "3600000",
        [Variables.HistoryMaxBytes] = "1073741824",
    };

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_file_stays_for_a_slot_then_goes_and_is_read_from_storage_as_it_was_written(int groups)
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1, groups), storageSettings: History);
        var agent = await StartAsync(volume, "max_prepared_transactions = 1");
        await agent.ExecuteAsync("SELECT pg_create_physical_replication_slot('held', true)");
        await agent.ExecuteAsync("CREATE EXTENSION pg_walinspect; CREATE TABLE t (n int, body text)");
        await FinishFilesAsync(agent, 1);

        // A full file whose last record crosses into the next, which has a record in parts and ends with a switch.
        string full = await CurrentFileAsync(agent), began = await agent.QueryAsync("SELECT pg_current_wal_lsn()::text");
        await agent.ExecuteAsync("INSERT INTO t SELECT n, repeat('x', 1000) FROM generate_series(1, 18000) n");
        await agent.ExecuteAsync("SELECT pg_logical_emit_message(true, 'long', repeat('y', 2000000))");
        await agent.ExecuteAsync("BEGIN; INSERT INTO t VALUES (0); PREPARE TRANSACTION 'kept'");
        string switched = await CurrentFileAsync(agent), ended = await agent.QueryAsync("SELECT pg_current_wal_lsn()::text");
        await FinishFilesAsync(agent, 3);
        string records = $"SELECT md5(string_agg(r::text, '')) FROM pg_get_wal_records_info('{began}', '{ended}') r";
        string[] files = [full, switched], written = Array.ConvertAll(files, Digest);
        string listed = await agent.QueryAsync(records);
        Assert.False(IsGone(full) || IsGone(switched));

        await agent.ExecuteAsync("SELECT pg_drop_replication_slot('held')");
        await FinishFilesAsync(agent, 1);
        await Wait.UntilAsync("the files to be discarded", () => IsGone(full) && IsGone(switched));
        await agent.ExecuteAsync("COMMIT PREPARED 'kept'");
        Assert.Equal(listed, await agent.QueryAsync(records));
        foreach (var (file, digest) in files.Zip(written))
        {
            string name = $"pg_wal/{Path.GetFileName(file)}";
            string read = await agent.QueryAsync($"SELECT encode(pg_read_binary_file('{name}'), 'base64')");
            Assert.Equal(digest, Digest(Convert.FromBase64String(read)));
            await agent.ExecuteAsync($"COPY t (n) TO PROGRAM 'cp {name} copied; cat >/dev/null'");
            Assert.Equal(digest, Digest(Path.Combine(Path.GetDirectoryName(file)!, "..", "copied")));
        }

        // The next run reuses the directory.
        await agent.StopAsync();
        agent = await volume.StartAgentAsync("one");
        Assert.Equal("18001", await agent.QueryAsync("SELECT count(*) FROM t"));
    }

    [Fact]
    public async Task The_file_in_which_a_run_begins_has_the_WAL_of_the_run_before_or_its_read_fails()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1), storageSettings: History);
        var agent = await StartAsync(volume, "");
        await FinishFilesAsync(agent, 1);
        await agent.ExecuteAsync("CREATE TABLE t AS SELECT repeat('x', 1000) FROM generate_series(1, 200)");
        string file = $"pg_wal/{Path.GetFileName(await CurrentFileAsync(agent))}";
        string read = $"SELECT md5(pg_read_binary_file('{file}', 10 * 8192 + 24, 8000))";
        string written = await agent.QueryAsync(read);
        agent.KillAndWipe();
        agent = await volume.StartAgentAsync("two");
        Assert.Equal(written, await agent.QueryAsync(read));

        File.Delete(Path.Combine(await agent.QueryAsync("SHOW data_directory"), "pg_wal", ".earlier"));
        var error = await Assert.ThrowsAnyAsync<Exception>(() => agent.QueryAsync($"SELECT pg_read_binary_file('{file}', 0, 100)"));
        Assert.Contains("No data available", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_files_of_wal_keep_size_stay()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1), storageSettings: History);
        var agent = await StartAsync(volume, "wal_keep_size = 48");
        await agent.ExecuteAsync("CREATE TABLE t (body text)");
        List<string> files = [];
        while (files.Count < 5)
        {
            files.Add(await CurrentFileAsync(agent));
            await agent.ExecuteAsync("INSERT INTO t SELECT repeat('x', 1000) FROM generate_series(1, 200)");
            await FinishFilesAsync(agent, 1);
        }

        await Wait.UntilAsync("the second file to be discarded", () => IsGone(files[1]));
        Assert.DoesNotContain(files[2..], IsGone);
    }

    [Theory]
    [InlineData("3600000", "1073741824", true)]
    [InlineData("3599000", "1073741824", false)]
    [InlineData("3600000", "536870912", false)]
    public async Task Only_a_long_and_large_history_window_lets_a_writer_discard(string windowMs, string maxBytes, bool keeps)
    {
        Dictionary<string, string> settings = new() { [Variables.HistoryWindowMs] = windowMs, [Variables.HistoryMaxBytes] = maxBytes };
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1), storageSettings: settings);
        Assert.Equal(keeps, (await volume.WhenStorageAsync(0, 0, "an answer", _ => true)).KeepsWal);
    }

    [Theory]
    [InlineData(2_000_000, false)]
    [InlineData(17_000_000, true)]
    public void A_record_that_is_longer_than_a_file_is_noted_at_its_first_part(int length, bool isHuge)
    {
        byte[] beginning = new byte[64];
        BitConverter.TryWriteBytes(beginning, length);
        var facts = new LogFacts(ControlState.Blank(PgVersion.Pg17), []);
        facts.Follow(PgVersion.Pg17, new WalRecord(new Lsn(8192), new Lsn(16384), beginning, RecordPart.First));
        Assert.Equal(isHuge, facts.HasSeenHugeRecord);
    }

    private static Task<RealAgent> StartAsync(RealVolume volume, string setting) => volume.StartAgentAsync(
        "one", new Dictionary<string, string> { [Variables.ParametersFile] = volume.WriteFile("parameters", setting + "\n") });

    /// <summary>Each is padded after one commit.</summary>
    private static async Task FinishFilesAsync(RealAgent agent, int files)
    {
        for (; files > 0; files--)
        {
            await agent.ExecuteAsync("SELECT pg_logical_emit_message(true, 'test', '')");
            await agent.ExecuteAsync("SELECT pg_switch_wal()");
        }

        await agent.ExecuteAsync("SELECT pg_logical_emit_message(true, 'test', '')");
    }

    private static Task<string> CurrentFileAsync(RealAgent agent) =>
        agent.QueryAsync("SELECT current_setting('data_directory') || '/pg_wal/' || pg_walfile_name(pg_current_wal_lsn())");

    private static bool IsGone(string file)
    {
        using var handle = File.OpenHandle(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        byte[] page = new byte[WalAddress.PageSize];
        RandomAccess.Read(handle, page, 10 * WalAddress.PageSize);
        return !page.AsSpan().ContainsAnyExcept((byte)0);
    }

    private static string Digest(string file) => Digest(File.ReadAllBytes(file));

    /// <summary>Without the hint <c>XLP_BKP_REMOVABLE</c>, and without the headers of the empty pages after a switch.</summary>
    private static string Digest(byte[] file)
    {
        const int HeaderLength = 24, InfoAt = 2, Removable = 4;
        for (int at = 0; at < file.Length; at += WalAddress.PageSize)
        {
            var page = file.AsSpan(at, WalAddress.PageSize);
            page[InfoAt] &= unchecked((byte)~Removable);
            page[..(page[HeaderLength..].ContainsAnyExcept((byte)0) ? 0 : HeaderLength)].Clear();
        }

        return Convert.ToHexStringLower(SHA256.HashData(file));
    }
}

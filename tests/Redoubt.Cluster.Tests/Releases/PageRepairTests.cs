using Npgsql;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Releases;

/// <summary>What 0.4.0 stored from incomplete WAL is repaired before the first client. make-incomplete-wal.sh says what that is.</summary>
public sealed class PageRepairTests : IAsyncLifetime
{
    private ReleaseFixture _fixture = null!;

    private string Cluster => Path.Combine(_fixture.Folder, "cluster");

    public async ValueTask InitializeAsync() => _fixture = await ReleaseFixture.UnpackAsync("incomplete-wal", "down");

    public async ValueTask DisposeAsync()
    {
        await StopAsync([Cluster]);
        _fixture.Dispose();
    }

    [Fact]
    public async Task Copied_sequences_and_BRIN_indexes_are_repaired_once()
    {
        await SucceedAsync("up", "--dir", Cluster, "--port", FreePort(), "--detach");
        string uri = await UriAsync(Cluster);
        await ExecuteAsync(uri, "ALTER DATABASE closed ALLOW_CONNECTIONS true");
        foreach (string database in (string[])["copy", "closed"])
        {
            Assert.InRange(await QueryAsync(uri, database, "SELECT nextval('t_id_seq')"), 1011, 1033);
        }

        Assert.Equal(-100, await QueryAsync(uri, "copy", "SELECT nextval('down')"));

        // The range map's second page takes the place of the page with the orphaned summaries.
        await QueryAsync(uri, "copy", "SELECT brin_summarize_new_values('t_n_idx')::int8");
        await QueryAsync(uri, "copy", "UPDATE t SET n = -1 WHERE id <= 300 RETURNING 0::int8");
        await QueryAsync(uri, "copy", "INSERT INTO t (n, pad) SELECT 1, repeat('x', 700) FROM generate_series(1, 500) RETURNING 0::int8");
        await QueryAsync(uri, "copy", "SELECT brin_summarize_new_values('t_n_idx')::int8");
        Assert.Equal(300, await QueryAsync(uri, "copy", "SET enable_seqscan = off; SELECT count(*) FROM t WHERE n = -1"));

        // The next start finds nothing, and records that. So no later one takes a new copy's index for a damaged one.
        await RestartAsync();
        await ExecuteAsync(uri, "CREATE DATABASE later");
        const string File = "SELECT pg_relation_filenode('t_n_idx')::int8";
        long file = await QueryAsync(uri, "later", File);
        await RestartAsync();
        Assert.Equal(file, await QueryAsync(uri, "later", File));
    }

    private async Task RestartAsync()
    {
        await SucceedAsync("down", "--dir", Cluster);
        await SucceedAsync("up", "--dir", Cluster, "--detach");
    }

    private static async Task<long> QueryAsync(string uri, string database, string sql)
    {
        await using var connection = new NpgsqlConnection($"{ConnectionString(uri)};Database={database}");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        return (long)(await command.ExecuteScalarAsync())!;
    }
}

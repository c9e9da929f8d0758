using Redoubt.Control.Streams;

namespace Redoubt.Cluster.Tests.Streams;

/// <summary>A table, a publication and a slot of one name on the primary, which is the oracle for what a reader decodes.</summary>
internal sealed class ReaderSlot(TestCluster cluster, string name) : IAsyncDisposable
{
    private int _rows;

    public string Name => name;

    public static async Task<ReaderSlot> CreateAsync(TestCluster cluster, string name)
    {
        await cluster.ExecuteAsync($"CREATE TABLE {name} (i int PRIMARY KEY, filler text); CREATE PUBLICATION {name} FOR TABLE {name}");
        await cluster.ExecuteAsync($"SELECT pg_create_logical_replication_slot('{name}', 'pgoutput')");
        return new ReaderSlot(cluster, name);
    }

    /// <summary>A statement that inserts rows which no other one does.</summary>
    public string Insert(int rows, int bytes = 100) =>
        $"INSERT INTO {name} SELECT g, repeat('x', {bytes}) FROM generate_series({_rows + 1}, {_rows += rows}) g";

    /// <summary>Commits changes that can be decoded only with the catalogs of their time.</summary>
    public Task ChangeAsync() => cluster.ExecuteAsync($"""
        BEGIN; {Insert(3)}; ALTER TABLE {name} ADD j int DEFAULT 7; {Insert(2)}; UPDATE {name} SET j = 8 WHERE i = {_rows};
        ALTER TABLE {name} DROP j; {Insert(1)}; COMMIT
        """);

    /// <summary>The position after a commit that is durable.</summary>
    public async Task<string> FlushAsync()
    {
        await cluster.ExecuteAsync("SELECT pg_logical_emit_message(true, 'flush', '')");
        return await cluster.QueryAsync<string>("SELECT pg_current_wal_flush_lsn()::text");
    }

    /// <summary>What the primary decodes from the slot now.</summary>
    public async Task<(string Lsn, string Digest)> ExpectAsync()
    {
        string lsn = await FlushAsync();
        string digest = await cluster.QueryAsync<string>(Digest(lsn));
        Assert.StartsWith($"{_rows} inserts", digest, StringComparison.Ordinal);
        return (lsn, digest);
    }

    /// <summary>Says that so many of the rows will not be decoded: they are not committed yet, or the slot has passed them.</summary>
    public async Task<(string Lsn, string Digest)> ExpectWithoutAsync(int rows)
    {
        _rows -= rows;
        var expected = await ExpectAsync();
        _rows += rows;
        return expected;
    }

    /// <summary>Checks that a decoder gives the same bytes at the same LSNs.</summary>
    public async Task AssertDecodesAsync(ReaderReply decoder, (string Lsn, string Digest) expected)
    {
        await decoder.ReplayedAsync(expected.Lsn);
        Assert.Equal(expected.Digest, await decoder.QueryAsync<string>(Digest(expected.Lsn)));
    }

    /// <summary>The same with a decoder that is started for it.</summary>
    public async Task AssertDecodesAsync(ReaderProcess reader, (string Lsn, string Digest) expected)
    {
        using var decoder = await reader.OrderAsync(ReaderVerbs.Decode, name);
        await AssertDecodesAsync(decoder, expected);
    }

    public async ValueTask DisposeAsync() =>
        await cluster.ExecuteAsync($"SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = '{name}'");

    /// <summary>How often a relation is described again depends on the session's caches, so each description counts once.</summary>
    private string Digest(string upTo) => $"""
        WITH m AS (
            SELECT chr(get_byte(data, 0)) AS kind, n, hashtextextended(md5(data), 0) AS body, lsn, xid
            FROM pg_logical_slot_peek_binary_changes('{name}', '{upTo}', NULL, 'proto_version', '1', 'publication_names', '{name}')
                WITH ORDINALITY AS c (lsn, xid, data, n))
        SELECT (SELECT format('%s inserts, %s', count(*) FILTER (WHERE kind = 'I'), sum(hashtextextended(concat(place, lsn, xid), body)))
                FROM (SELECT *, row_number() OVER (ORDER BY n) AS place FROM m WHERE kind <> 'R') c)
            || (SELECT format(', relations %s', sum(DISTINCT body)) FROM m WHERE kind = 'R')
        """;
}

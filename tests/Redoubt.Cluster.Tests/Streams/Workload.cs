using System.Collections.Immutable;
using Npgsql;

namespace Redoubt.Cluster.Tests.Streams;

/// <summary>Random transactions, through every outage, on tables that a <see cref="TableFold"/> can check.</summary>
internal sealed class Workload(TestStream stream, int seed)
{
    /// <summary>The note of every change that is rolled back.</summary>
    public const string RolledBack = "rolled back";

    /// <summary>The table with <c>REPLICA IDENTITY FULL</c>.</summary>
    public const string FullTable = "whole";

    /// <summary>Client 0 does the chores. Client N has the tally row with the id -N - 1.</summary>
    private const int Clients = 4;
    private const int LargeRows = 12_000;
    private const int MostAddedColumns = 20;

    /// <summary>It is stored out of line, so an update that leaves it alone does not log it.</summary>
    private const string Toasted = "repeat(md5(random()::text), 100)";

    private readonly Random _chores = new(seed);
    private ImmutableList<string> _tables = [];
    private int _names;
    private int _committed;

    /// <summary>Transactions that were acknowledged.</summary>
    public int Committed => Volatile.Read(ref _committed);

    public async Task AddTableAsync(string table, int rows)
    {
        await using var session = await stream.Cluster.ConnectAsync(stream.Database);
        await CommitAsync(session, table, CreateTable(table, rows));
        _tables = _tables.Add(table);
    }

    /// <summary>All tables, also those whose creation was never acknowledged.</summary>
    public async Task<string[]> TablesAsync() =>
        (await stream.SqlAsync("SELECT string_agg(tablename, ',') FROM pg_tables WHERE schemaname = 'public'"))!.Split(',');

    /// <summary>Runs so many transactions, one after the other.</summary>
    public async Task WriteAsync(int transactions)
    {
        await using var session = await stream.Cluster.ConnectAsync(stream.Database);
        for (int i = 0; i < transactions; i++)
        {
            await TransactAsync(session, client: 0, _chores);
        }
    }

    /// <summary>Runs clients at a modest rate until they are stopped.</summary>
    public Task RunAsync(CancellationToken stop) => Task.WhenAll(Enumerable.Range(1, Clients - 1).Select(client =>
    {
        var random = new Random(seed ^ (client << 24));
        return RetryAsync(async session =>
        {
            for (; !stop.IsCancellationRequested; await Task.Delay(random.Next(120), CancellationToken.None))
            {
                await TransactAsync(session, client, random);
            }
        });
    }));

    /// <summary>Does it until it is acknowledged. One at a time.</summary>
    public Task DoAsync(Chore chore) => RetryAsync(async session =>
    {
        string table = Pick(_chores), name = $"added_{++_names}";
        string insert = $"INSERT INTO {table} (note) SELECT repeat(md5(g::text), 4) FROM generate_series(1, {LargeRows}) g";
        await (chore switch
        {
            Chore.LargeTransaction => CommitAsync(
                session, table, insert, $"DELETE FROM {table} WHERE {Some(table, _chores, LargeRows - 100)}"),
            Chore.LargeRollback => ExecuteAsync(session, $"BEGIN; {insert}; ROLLBACK"),
            Chore.LongTransaction => CommitAsync(session, table, Update(table, _chores), "SELECT pg_sleep(2)", Update(table, _chores)),
            Chore.Truncate => TruncateAsync(session, _tables[^1]),
            Chore.ChangeColumns => CommitAsync(
                session,
                table,
                $"LOCK {table}",
                Update(table, _chores),
                $"ALTER TABLE {table} ADD unused int, ADD IF NOT EXISTS extra_{_names % MostAddedColumns} text",
                Update(table, _chores, $"extra_{_names % MostAddedColumns} = '{name}'"),
                $"ALTER TABLE {table} DROP unused",
                Update(table, _chores)),
            Chore.RewriteTable => ExecuteAsync(session, $"ALTER TABLE {table} ALTER version TYPE bigint USING version + 0"),
            Chore.RewriteCatalog => ExecuteAsync(session, "VACUUM FULL pg_class"),
            _ => CommitAsync(session, name, CreateTable(name, rows: 2000)),
        });
        _tables = chore == Chore.AddTable ? _tables.Add(name) : _tables;
    });

    private static string CreateTable(string table, int rows) => $"""
        CREATE TABLE {table} (id bigserial PRIMARY KEY, version int DEFAULT 1, note text, body text STORAGE EXTERNAL, tally int);
        ALTER TABLE {table} REPLICA IDENTITY {(table == FullTable ? "FULL" : "DEFAULT")};
        {InsertTallies(table)};
        INSERT INTO {table} (note, body) SELECT md5(g::text), CASE WHEN g % 100 = 1 THEN {Toasted} END FROM generate_series(1, {rows}) g
        """;

    private static string InsertTallies(string table) => $"INSERT INTO {table} (id) SELECT -generate_series(1, {Clients})";

    /// <summary>A condition for up to so many rows that nobody else has locked, often among the newest, so that clients meet.</summary>
    private static string Some(string table, Random random, int rows) =>
        $"id = ANY (ARRAY(SELECT id FROM {table} WHERE id > 0 "
        + $"AND id <= (SELECT max(id) * {(random.Next(2) == 0 ? 100 : random.Next(100))} / 100 "
        + $"FROM {table}) ORDER BY id DESC LIMIT {rows} FOR UPDATE SKIP LOCKED))";

    private static string Update(string table, Random random, string set = "note = md5(random()::text)") =>
        $"UPDATE {table} SET version = version + 1, {set} WHERE {Some(table, random, random.Next(1, 5))}";

    private static string Doomed(string table, Random random) =>
        $"INSERT INTO {table} (note, body) VALUES ('{RolledBack}', {Toasted}); {Update(table, random, $"note = '{RolledBack}'")}; "
        + $"DELETE FROM {table} WHERE {Some(table, random, 1)}";

    /// <returns>The rows that it has changed.</returns>
    private static async Task<int> ExecuteAsync(NpgsqlConnection session, string sql)
    {
        await using var command = new NpgsqlCommand(sql, session);
        return Math.Max(0, await command.ExecuteNonQueryAsync());
    }

    private static Task<int> TallyAsync(NpgsqlConnection session, string table, int client, int events) =>
        ExecuteAsync(session, $"UPDATE {table} SET version = version + 1, tally = {events} WHERE id = {-client - 1}");

    /// <returns>The number of events that it must give.</returns>
    private static async Task<int> ChangeAsync(NpgsqlConnection session, string table, Random random) => random.Next(10) switch
    {
        0 or 1 => await ExecuteAsync(
            session, $"INSERT INTO {table} (note) SELECT 'ü\"\\' || g FROM generate_series(0, {random.Next(3)}) g"),
        2 => await ExecuteAsync(session, $"INSERT INTO {table} (body) VALUES ({Toasted})"),
        3 => await ExecuteAsync(session, Update(table, random, $"body = {(random.Next(2) == 0 ? Toasted : "NULL")}")),
        4 => await ExecuteAsync(session, $"DELETE FROM {table} WHERE {Some(table, random, random.Next(1, 4))}"),

        // A changed key is a delete and a create.
        5 => 2 * await ExecuteAsync(
            session, $"UPDATE {table} SET id = DEFAULT, version = 1, body = body || '.' WHERE {Some(table, random, 1)}"),
        6 => 0 * await ExecuteAsync(session, $"SAVEPOINT doomed; {Doomed(table, random)}; ROLLBACK TO doomed"),
        7 => await ExecuteAsync(session, $"SAVEPOINT kept; {Update(table, random)}; RELEASE kept"),
        _ => await ExecuteAsync(session, Update(table, random)),
    };

    private static async Task CommitAsync(NpgsqlConnection session, string table, params string[] statements)
    {
        await TallyAsync(session, table, client: 0, await ExecuteAsync(session, $"BEGIN; {string.Join("; ", statements)}"));
        await ExecuteAsync(session, "COMMIT");
    }

    /// <summary>The tally rows change first, so that a transaction that is lost just before the truncation shows.</summary>
    private static async Task TruncateAsync(NpgsqlConnection session, string table)
    {
        int rows = await ExecuteAsync(
            session,
            $"BEGIN; LOCK {table}; UPDATE {table} SET version = version + 1, tally = NULL WHERE id < 0; "
                + $"TRUNCATE {table}; {InsertTallies(table)}");
        await TallyAsync(session, table, client: 0, rows + 1);
        await ExecuteAsync(session, "COMMIT");
    }

    /// <summary>One of the first two tables or of the last two.</summary>
    private string Pick(Random random)
    {
        var tables = _tables;
        int index = random.Next(Math.Min(2, tables.Count));
        return tables[random.Next(2) == 0 ? index : ^(index + 1)];
    }

    private async Task TransactAsync(NpgsqlConnection session, int client, Random random)
    {
        await ExecuteAsync(session, "BEGIN");
        foreach (string table in new[] { Pick(random), Pick(random) }.Distinct())
        {
            int events = 0;
            for (int changes = random.Next(1, 4); changes > 0; changes--)
            {
                events += await ChangeAsync(session, table, random);
            }

            await TallyAsync(session, table, client, events);
        }

        bool commits = random.Next(10) > 0;
        await ExecuteAsync(session, commits ? "COMMIT" : $"{Doomed(Pick(random), random)}; ROLLBACK");
        Interlocked.Add(ref _committed, commits ? 1 : 0);
    }

    /// <summary>Does it in a new session after each outage or deadlock. Any other error is the test's.</summary>
    private async Task RetryAsync(Func<NpgsqlConnection, Task> work)
    {
        while (true)
        {
            try
            {
                await using var session = await stream.Cluster.ConnectAsync(stream.Database);
                await work(session);
                return;
            }
            catch (NpgsqlException e) when (e is not PostgresException { SqlState: var state } || state[..2] is "08" or "40" or "57")
            {
                // Whether it has committed is for the tables to say.
            }
        }
    }
}

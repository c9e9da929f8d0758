using System.Globalization;
using Npgsql;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Shared;

/// <summary>
/// Seeded transactions for undo. They change rows with a positive <c>id</c>. Concurrent writers change those with a negative one, which
/// lie in the same tables and blocks. <c>REDOUBT_SEED</c> repeats a run, and <c>REDOUBT_UNDO_COUNT</c> sets its length.
/// </summary>
internal sealed class RandomTransactions
{
    public const string Schema = """
        CREATE TABLE customers (id int PRIMARY KEY, serial bigint GENERATED ALWAYS AS IDENTITY, email text UNIQUE,
          rank int UNIQUE DEFERRABLE, document text, score float8, hits int NOT NULL DEFAULT 0,
          shout text GENERATED ALWAYS AS (upper(email)) STORED);
        CREATE TABLE orders (id int PRIMARY KEY, customer int REFERENCES customers ON DELETE CASCADE ON UPDATE CASCADE, amount numeric,
          detail json, hits int NOT NULL DEFAULT 0);
        CREATE TABLE items (id int REFERENCES orders ON DELETE CASCADE, quantity int, tags text[]);
        CREATE INDEX ON items (id);
        CREATE TABLE events (id int, kind int, payload bytea) PARTITION BY LIST (kind);
        CREATE TABLE events_0 PARTITION OF events FOR VALUES IN (0);
        CREATE TABLE events_1 (payload bytea, kind int, id int);
        ALTER TABLE events ATTACH PARTITION events_1 FOR VALUES IN (1);
        CREATE TABLE events_2 PARTITION OF events DEFAULT;
        CREATE TABLE visits (id int, region int, customer int REFERENCES customers ON DELETE SET NULL ON UPDATE CASCADE,
          PRIMARY KEY (id, region)) PARTITION BY HASH (region);
        CREATE TABLE visits_0 PARTITION OF visits FOR VALUES WITH (MODULUS 2, REMAINDER 0);
        CREATE TABLE visits_1 PARTITION OF visits FOR VALUES WITH (MODULUS 2, REMAINDER 1);
        CREATE TABLE tree (id int PRIMARY KEY, parent int REFERENCES tree ON DELETE CASCADE);
        CREATE TABLE audit (id int, operation text, at timestamptz DEFAULT clock_timestamp());
        CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS
          'BEGIN INSERT INTO public.audit VALUES (coalesce(new.id, old.id), tg_op); RETURN NULL; END';
        CREATE TRIGGER audit AFTER INSERT OR UPDATE OR DELETE ON orders FOR EACH ROW EXECUTE FUNCTION audit();
        CREATE TRIGGER audit AFTER INSERT OR UPDATE OR DELETE ON visits FOR EACH ROW EXECUTE FUNCTION audit();
        ALTER TABLE visits ENABLE ALWAYS TRIGGER audit;
        INSERT INTO customers (id, email, rank, score, document)
          SELECT i, 'c' || i, i, i / 7.0,
            CASE WHEN i % 9 = 1 THEN (SELECT string_agg(md5(i || '.' || j), '') FROM generate_series(1, 200) j) END
          FROM generate_series(-2, 60) i WHERE i <> 0;
        INSERT INTO orders SELECT i, CASE WHEN i < 0 THEN i ELSE i % 60 + 1 END, i * 1.50, '{"b": 1,  "a": [1.0]}'
          FROM generate_series(-2, 200) i WHERE i <> 0;
        INSERT INTO items SELECT i % 200 + 1, i % 2, ARRAY['a', NULL] FROM generate_series(1, 600) i;
        INSERT INTO events SELECT i % 20 + 1, i % 3, '\x00' FROM generate_series(1, 180) i;
        INSERT INTO visits SELECT i, i % 5, i % 60 + 1 FROM generate_series(1, 100) i;
        INSERT INTO tree SELECT i, nullif(i / 2, 0) FROM generate_series(1, 63) i
        """;

    private static readonly string[] Tables = ["customers", "orders", "items", "events", "visits", "tree", "audit"];

    private static readonly string[] Texts = ["", "NULL", "it's", "\\N\\", "a\n\\q\r\t;", "$$ $changes$ :x @y $1", "{\"(,)}", " é𝄞 "];

    private readonly Random _random;
    private long _hits;

    /// <param name="part">Tells apart the test cases of one run.</param>
    public RandomTransactions(int part)
    {
        int seed = Variable("REDOUBT_SEED") ?? Random.Shared.Next(1 << 30);
        TestContext.Current.TestOutputHelper?.WriteLine($"REDOUBT_SEED={seed}");
        _random = new Random(seed + part);
    }

    public static int Count(int usual) => Variable("REDOUBT_UNDO_COUNT") ?? usual;

    /// <summary>A checksum of each table, without the writers' rows.</summary>
    public static Task<List<string>> ChecksumsAsync(NpgsqlConnection session) => session.TextsAsync(
        string.Join(" UNION ALL ", Tables.Select(table =>
            $"SELECT concat('{table} ', md5(string_agg(tableoid || t::text, ',' ORDER BY t::text))) FROM {table} t WHERE id > 0"))
        + " ORDER BY 1",
        default);

    /// <summary>The statements of a transaction that succeeds.</summary>
    public string Next() => string.Join(";\n", Enumerable.Range(0, _random.Next(1, 8)).Select(_ => _random.Next(6) switch
    {
        0 => $"SAVEPOINT s; {Statement(true)}; ROLLBACK TO s",
        1 => $"SAVEPOINT s; {Statement(true)}; RELEASE s",
        _ => Statement(true),
    }));

    /// <summary>A statement that stays, so that the next transaction finds other rows in other places.</summary>
    public string Drift() => Statement(false);

    /// <summary>Runs <paramref name="work"/> beside two writers, and checks that none of their commits has failed or is lost.</summary>
    public async Task WithWritersAsync(Func<Task<NpgsqlConnection>> connect, Func<Task> work)
    {
        using var stop = new CancellationTokenSource();
        await using var first = await connect();
        await using var second = await connect();
        var writers = Task.WhenAll(WriteAsync(first, -1, stop.Token), WriteAsync(second, -2, stop.Token));
        try
        {
            await work();
        }
        finally
        {
            await stop.CancelAsync();
            await writers;
        }

        Assert.Equal($"{_hits} {_hits} {_hits}", await first.ScalarAsync<string>(
            "SELECT concat_ws(' ', (SELECT sum(hits) FROM customers WHERE id < 0), (SELECT sum(hits) FROM orders WHERE id < 0), "
            + "(SELECT count(*) FROM events WHERE id < 0))", default));
    }

    public static int? Variable(string name) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), CultureInfo.InvariantCulture, out int value) ? value : null;

    /// <summary>It locks in the order of the tables' names, as the printed script does, which is not retried after a deadlock.</summary>
    private async Task WriteAsync(NpgsqlConnection session, int id, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await session.ExecuteAsync(
                $"BEGIN; LOCK audit IN ROW EXCLUSIVE MODE; UPDATE customers SET hits = hits + 1 WHERE id = {id}; "
                + $"INSERT INTO events VALUES ({id}, {-id}); UPDATE orders SET hits = hits + 1 WHERE id = {id}; "
                + "SELECT pg_sleep(0.005); COMMIT; SELECT pg_sleep(0.02)",
                default);
            Interlocked.Increment(ref _hits);
        }
    }

    private string Statement(bool mayDelete)
    {
        int a = _random.Next(1, 61), b = _random.Next(1, 61), fresh = _random.Next(1000, 1_000_000), every = _random.Next(2, 30);
        string some = $"id > 0 AND id % {every} = {_random.Next(every)}", text = Quote.Literal(Texts[_random.Next(Texts.Length)]);
        string large = $"(SELECT string_agg(md5(({fresh} + j)::text), {text}) FROM generate_series(1, {_random.Next(100, 600)}) j)";
        string[] changes =
        [
            $"UPDATE customers SET score = score / 3 + {fresh}e-30, hits = hits + 1 WHERE {some}",
            $"UPDATE customers SET document = {large} WHERE id = {a}",
            $"UPDATE customers SET document = {text} WHERE {some}",
            $"UPDATE customers SET rank = rank + 1 WHERE id > 0 AND rank >= {a}",
            $"UPDATE orders SET amount = amount * 1.0, detail = to_json({text}::text) WHERE {some}",
            $"UPDATE items SET quantity = 1 - quantity, tags = ARRAY[{text}] WHERE {some}",
            $"UPDATE events SET kind = (kind + 1) % 3 WHERE {some}",
            $"UPDATE events SET payload = convert_to({large}, 'UTF8') WHERE id = {a % 20 + 1} AND kind = {b % 3}",
            $"UPDATE visits SET region = region + 1 WHERE {some}",
            $"UPDATE tree SET parent = parent WHERE {some}",
            $"INSERT INTO customers (id, email, document) VALUES ({fresh}, {text} || {fresh}, {large}) ON CONFLICT (id) DO NOTHING",
            $"INSERT INTO orders SELECT id + {fresh}, id, 'NaN' FROM customers WHERE {some} LIMIT 5 ON CONFLICT DO NOTHING",
            $"INSERT INTO items SELECT * FROM items WHERE {some} LIMIT 9",
            $"INSERT INTO events SELECT {a % 20 + 1}, i % 3, '\\x00' FROM generate_series(1, {every}) i",
            $"INSERT INTO tree SELECT id + {fresh}, id FROM tree WHERE {some} LIMIT 5 ON CONFLICT DO NOTHING",
            $"DO $d$ DECLARE x text; y text; BEGIN SELECT email INTO x FROM customers WHERE id = {a}; "
                + $"SELECT email INTO y FROM customers WHERE id = {b}; UPDATE customers SET email = NULL WHERE id = {a}; "
                + $"UPDATE customers SET email = x WHERE id = {b}; UPDATE customers SET email = y WHERE id = {a}; END $d$",
        ];
        string[] deletions =
        [
            $"DELETE FROM customers WHERE {some}",
            $"DELETE FROM orders WHERE {some}",
            $"DELETE FROM items WHERE ctid = (SELECT min(ctid) FROM items WHERE id = {a})",
            $"DELETE FROM events WHERE {some}",
            $"DELETE FROM tree WHERE id = {a}",
            $"DELETE FROM audit WHERE {some}",
            $"DO $d$ BEGIN UPDATE customers SET id = {fresh} WHERE id = {a}; EXCEPTION WHEN unique_violation THEN NULL; END $d$",
            $"DO $d$ BEGIN DELETE FROM orders WHERE {some}; PERFORM 1 / {a % 2}; EXCEPTION WHEN division_by_zero THEN NULL; END $d$",
        ];
        int choice = _random.Next(changes.Length + (mayDelete ? deletions.Length : 0));
        return choice < changes.Length ? changes[choice] : deletions[choice - changes.Length];
    }
}

namespace Redoubt.Tools.Bench.Everyday;

/// <summary>One kind of work that <c>bench everyday</c> times. It runs in a schema that is empty before its setup.</summary>
/// <param name="Name">The name by which <c>--part</c> selects it.</param>
/// <param name="Setup">SQL that runs first and is not timed.</param>
/// <param name="Sql">The transaction that is timed.</param>
/// <param name="Times">How often the transaction runs.</param>
internal sealed record Chore(string Name, string Setup, string Sql, int Times)
{
    private const string Empty = "CREATE TABLE t (id serial PRIMARY KEY, n int, body text)";
    private const string Filled = $"{Empty}; INSERT INTO t (n, body) SELECT g, md5(g::text) FROM generate_series(1, 100000) g; ANALYZE t";
    private const string Insert = "INSERT INTO t (n, body) VALUES (1, 'text')";

    public static IReadOnlyList<Chore> All { get; } =
    [
        new("commits", Empty, Insert, 1000),
        new("async-commits", $"{Empty}; SET synchronous_commit = off", Insert, 10_000),
        new("connections", Empty, "SELECT count(*) FROM t", 200) { Reconnects = true },
        new("reads", Filled, "SELECT body FROM t WHERE id = (SELECT (random() * 100000)::int)", 10_000),
        new("jsonb-gin", "CREATE TABLE t (doc jsonb); CREATE INDEX ON t USING gin (doc)", """
            INSERT INTO t SELECT jsonb_build_object('user', g, 'key', md5(random()::text), 'tags', ARRAY[g % 7, g % 31])
            FROM generate_series(1, 1000) g
            """, 50),
        new("uuid-keys", "CREATE TABLE t (id uuid PRIMARY KEY, n int)",
            "INSERT INTO t SELECT gen_random_uuid(), g FROM generate_series(1, 10000) g", 15),
        new("upserts", Filled, """
            INSERT INTO t SELECT DISTINCT (random() * 200000)::int, 0 FROM generate_series(1, 200)
            ON CONFLICT (id) DO UPDATE SET n = t.n + 1
            """, 200),
        new("large-values", $"{Empty}; INSERT INTO t (body) SELECT string_agg(md5(g::text), '') FROM generate_series(1, 4000) g",
            "INSERT INTO t (body) SELECT body || '.' FROM t WHERE id = 1", 200),
        new("migrations", Empty,
            "CREATE TABLE m (LIKE t INCLUDING ALL); ALTER TABLE m ADD at date; CREATE INDEX ON m (at); DROP TABLE m", 100),
        new("truncates", Empty, $"{Insert}; TRUNCATE t", 200),
        new("temporary-tables", Filled, "CREATE TEMP TABLE m ON COMMIT DROP AS SELECT * FROM t LIMIT 100", 300),
        new("sorts-on-disk", $"{Filled}; SET work_mem = '256kB'", "SELECT count(DISTINCT body COLLATE \"C\") FROM t", 15),
        new("rewrites", Filled, "VACUUM FULL t", 5),
    ];

    /// <summary>Whether the client reconnects before each transaction.</summary>
    public bool Reconnects { get; init; }
}

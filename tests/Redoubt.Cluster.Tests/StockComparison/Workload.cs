namespace Redoubt.Cluster.Tests.StockComparison;

/// <summary>
/// Draws the statements of one seed, for a schema of its own. They depend on the seed alone, and are valid whichever earlier ones were
/// rolled back. No result depends on where a row lies, because the servers may fill their pages differently.
/// </summary>
internal sealed class Workload
{
    /// <summary>The column <c>v</c> has the values from 0 to one below this.</summary>
    public const int Values = 12;

    private readonly Random _random;
    private readonly string[] _tables;
    private long _restart;

    public Workload(int seed)
    {
        Seed = seed;
        _random = Scatter(seed);
        _tables = [.. Enumerable.Range(0, Pick(1, 1, 2)).Select(table => $"t{table}")];
    }

    public int Seed { get; }

    public string Schema => $"s{Seed}";

    /// <summary>A generator whose first draws do not resemble those of the neighbouring numbers.</summary>
    public static Random Scatter(int number) => new(unchecked(new Random(number).Next() * -1640531535));

    public static int SeedOf(string schema) => int.Parse(schema.AsSpan(1), System.Globalization.CultureInfo.InvariantCulture);

    public string Setup() => Join(
    [
        $"CREATE SCHEMA {Schema}",
        $"CREATE SEQUENCE {Schema}.q INCREMENT {Pick(1, 3, -1)} MINVALUE -1000000000 MAXVALUE 1000000000 START 1",
        .. _tables.Select(CreateTable),
    ]);

    /// <summary>One step, as the commands that a client sends.</summary>
    public string[] Step() => _random.Next(21) switch
    {
        < 12 => [Change()],
        < 16 => [Maintenance()],
        16 => [$"BEGIN; {Changes()}; ROLLBACK"],
        17 => [$"BEGIN; {Change()}; SAVEPOINT a; {Change()}; ROLLBACK TO a; {Change()}; COMMIT"],
        18 => [$"BEGIN; {Changes()}; COMMIT"],
        19 => [Prepare(), FinishPrepared()],
        _ => Churn(),
    };

    public bool OneIn(int count) => _random.Next(count) == 0;

    public string Changes() => Join(Enumerable.Range(0, _random.Next(1, 4)).Select(_ => Change()));

    public string Prepare() => $"BEGIN; {Changes()}; PREPARE TRANSACTION '{Schema}'";

    public string FinishPrepared() => $"{Pick("COMMIT", "COMMIT", "ROLLBACK")} PREPARED '{Schema}'";

    /// <summary>Takes a value from every sequence, and writes to every table.</summary>
    public string WriteMore() => Join([NextValues(), .. _tables.Select(Insert)]);

    private static string Join(IEnumerable<string> statements) => string.Join("; ", statements);

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    /// <summary>Something that can run in a transaction.</summary>
    private string Change()
    {
        string name = Pick(_tables), table = $"{Schema}.{name}";
        return _random.Next(40) switch
        {
            < 11 => Insert(name),
            < 14 => $"UPDATE {table} SET v = (v + {_random.Next(1, Values)}) % {Values} WHERE {Rows()}",
            14 => $"UPDATE {table} SET pad = left(pad, {_random.Next(40)}) || 'u' WHERE {Rows()}",
            < 18 => $"DELETE FROM {table} WHERE {Rows()}",
            18 => $"SELECT count(*) FROM (SELECT FROM {table} WHERE {Rows()} FOR {Pick("SHARE", "UPDATE")}) locked",
            < 21 => NextValues(),
            < 26 => Join([AlterSequence(name), .. OneIn(2) ? (string[])[Insert(name)] : []]),
            < 29 => CreateIndex(name),
            29 => $"DROP INDEX IF EXISTS {table}_{Pick(IndexKind.All).Name}",
            < 33 => $"ALTER TABLE {table} SET {Pick("LOGGED", "LOGGED", "UNLOGGED")}",
            33 => $"TRUNCATE {table}{Pick("", " RESTART IDENTITY")}",
            34 => $"ALTER TABLE {table} ALTER v TYPE int USING (v + 1) % {Values}",
            35 => $"ALTER TABLE {table} DROP IF EXISTS extra, ADD extra int DEFAULT {_random.Next(100)}",
            36 => $"ALTER INDEX IF EXISTS {table}_{Pick("pkey", Pick(IndexKind.All).Name)} SET TABLESPACE other",
            37 => Pick($"REINDEX TABLE {table}", $"CLUSTER {table} USING {name}_pkey"),
            38 => MaintainIndexes(table),
            _ => $"DROP TABLE {table}; {CreateTable(name)}",
        };
    }

    /// <summary>Something that runs outside a transaction block.</summary>
    private string Maintenance()
    {
        string table = $"{Schema}.{Pick(_tables)}";
        return _random.Next(9) switch
        {
            < 4 => $"VACUUM (INDEX_CLEANUP ON) {table}",
            4 => $"VACUUM (FREEZE) {table}",
            5 => $"VACUUM (ANALYZE) {table}",
            6 => $"VACUUM (FULL) {table}",
            7 => $"REINDEX INDEX CONCURRENTLY {table}_pkey",

            // Rolling this back with later inserts corrupts the indexes on stock too: they keep entries for the other file's rows.
            _ => $"ALTER TABLE {table} SET TABLESPACE other",
        };
    }

    /// <summary>Empties index pages. The second VACUUM frees them, once a later transaction has ended.</summary>
    private string[] Churn()
    {
        string name = Pick(_tables), table = $"{Schema}.{name}", vacuum = $"VACUUM (INDEX_CLEANUP ON) {table}";
        string fill = $"INSERT INTO {table} (v, pad) SELECT g % {Values}, 'churn' FROM generate_series(1, {Pick(100, 100, 800)}) g";
        return [$"{fill}; DELETE FROM {table} WHERE pad = 'churn'", vacuum, Insert(name), vacuum];
    }

    private string CreateTable(string name)
    {
        string id = Pick("bigserial", "bigint GENERATED ALWAYS AS IDENTITY", "bigint GENERATED BY DEFAULT AS IDENTITY (CACHE 5)");
        string create = $"CREATE {Pick("", "", "", "UNLOGGED ")}TABLE {Schema}.{name} (id {id} PRIMARY KEY, v int, pad text) "
            + $"WITH (fillfactor = {Pick(100, 100, 50, 10)})";
        return Join([create, CreateIndex(name), Insert(name), CreateIndex(name)]);
    }

    private string CreateIndex(string name)
    {
        var kind = Pick(IndexKind.All);
        return $"CREATE INDEX IF NOT EXISTS {name}_{kind.Name} ON {Schema}.{name} USING {kind.Definition}";
    }

    /// <summary>Most take fewer values than a sequence logs ahead. Some split index pages, and some need TOAST.</summary>
    private string Insert(string name)
    {
        var (rows, pad) = _random.Next(200) switch
        {
            < 160 => (_random.Next(1, 13), $"repeat('x', {Pick(0, 20, 500)})"),
            < 170 => (_random.Next(1, 3), "(SELECT string_agg(md5(i::text), '') FROM generate_series(1, 100) i)"),
            < 190 => (_random.Next(13, 100), $"repeat('x', {Pick(0, 200)})"),
            < 199 => (_random.Next(100, 600), "''"),
            _ => (1500, $"repeat('x', {Pick(0, 500)})"),
        };
        string value = $"({_random.Next(Values)} + g / {Pick(1, 10, 1000)}) % {Values}";
        return $"INSERT INTO {Schema}.{name} (v, pad) SELECT {value}, {pad} FROM generate_series(1, {rows}) g";
    }

    private string Rows() => Pick($"v = {_random.Next(Values)}", $"id % {Pick(2, 3, 7)} = 1", $"v < {_random.Next(1, Values + 1)}");

    private string NextValues() => $"SELECT nextval('{Schema}.q') FROM generate_series(1, {Pick(1, 1, 5, 40)})";

    private string AlterSequence(string name)
    {
        // Each restart is beyond all earlier values, so that the primary key stays unique.
        _restart += 1_000_000;
        string sequence = Pick($"{Schema}.q", $"{Schema}.{name}_id_seq", $"{Schema}.{name}_id_seq");
        return _random.Next(8) switch
        {
            0 => $"ALTER SEQUENCE {sequence} START {_random.Next(1, 100)}",
            1 => $"ALTER SEQUENCE {sequence} INCREMENT {Pick(1, 2, 7)}",
            2 => $"ALTER SEQUENCE {sequence} CACHE {Pick(1, 3, 50)}",
            3 => $"ALTER SEQUENCE {sequence} RESTART {_restart}",
            4 => $"SELECT setval('{sequence}', {_restart}, {Pick("true", "false")})",
            5 => $"ALTER SEQUENCE {sequence} MAXVALUE {_random.Next(1_000_000_000, 2_000_000_000)}",
            6 => $"ALTER SEQUENCE {Schema}.q SET {Pick("LOGGED", "UNLOGGED")}",
            _ => $"ALTER SEQUENCE {Schema}.q RENAME TO renamed; ALTER SEQUENCE {Schema}.renamed RENAME TO q",
        };
    }

    private string MaintainIndexes(string table) =>
        $"SELECT gin_clean_pending_list(to_regclass('{table}_pending')) >= 0, brin_summarize_new_values(to_regclass('{table}_brin')) >= 0, "
        + $"brin_desummarize_range(to_regclass('{table}_{Pick("brin", "multi")}'), 0)";
}

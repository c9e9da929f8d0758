using System.Globalization;

namespace Redoubt.Cluster.Tests.StockComparison;

/// <summary>Compares what queries can see of one seed's schema.</summary>
internal sealed class SchemaComparison(SessionPair sessions, Journal journal, int seed, string schema, string[][] relations)
{
    /// <summary><c>SEQ_LOG_VALS</c> in sequence.c.</summary>
    private const int LoggedAhead = 32;

    private const string Digest = "count(*) || ':' || coalesce(sum(id), 0)";

    /// <summary>Compares which relations each schema has, and returns a comparison for their contents.</summary>
    public static async Task<SchemaComparison[]> ListAsync(SessionPair sessions, Journal journal, IEnumerable<Workload> workloads)
    {
        var answers = await sessions.AskAsync("""
            SELECT nspname, relname, relkind, relpersistence, amname, spcname
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
                LEFT JOIN pg_am a ON a.oid = relam LEFT JOIN pg_tablespace t ON t.oid = reltablespace
            WHERE nspname ~ '^s\d' ORDER BY 1, 2
            """);
        var onRedoubt = Answers.Rows(answers.Redoubt).ToLookup(row => row[0]);
        var onStock = Answers.Rows(answers.Stock).ToLookup(row => row[0]);
        var comparisons = new List<SchemaComparison>();
        foreach (var workload in workloads)
        {
            string[][] relations = [.. onStock[workload.Schema]];
            Assert.NotEmpty(relations);
            journal.Compare(workload.Seed, "the relations", new Answers(Text(onRedoubt[workload.Schema]), Text(relations)));
            comparisons.Add(new SchemaComparison(sessions, journal, workload.Seed, workload.Schema, relations));
        }

        return [.. comparisons];

        static string Text(IEnumerable<string[]> rows) => string.Join('\n', rows.Select(row => string.Join('|', row)));
    }

    /// <summary>
    /// Stock's sequences are exact after its checkpoint. Redoubt's are never behind them, and only a crash may skip what was logged ahead.
    /// Stock then skips as many values, so that later rows are equal again.
    /// </summary>
    public async Task CompareSequencesAsync(bool afterCrash)
    {
        foreach (string[] relation in relations.Where(relation => relation[2] == "S"))
        {
            string name = $"{schema}.{relation[1]}";
            string sql = $"SELECT last_value + is_called::int * seqincrement, seqincrement FROM {name}, pg_sequence "
                + $"WHERE seqrelid = '{name}'::regclass";
            if (await sessions.TryAskAsync(seed, sql) is not { } answers)
            {
                continue;
            }

            long[] onRedoubt = Numbers(answers.Redoubt), onStock = Numbers(answers.Stock);
            var (skipped, remainder) = Math.DivRem(onRedoubt[0] - onStock[0], onStock[1]);
            int most = afterCrash && relation[3] == "p" ? LoggedAhead : 0;
            bool isRight = remainder == 0 && skipped >= 0 && skipped <= most;
            journal.Check(seed, $"the next value and the increment of {name}, which may skip {most} values", answers, isRight);
            if (skipped != 0 && isRight)
            {
                await sessions.OnStockAsync($"SELECT setval('{name}', {onRedoubt[0] - onStock[1]})");
            }
        }
    }

    public async Task CompareTablesAsync()
    {
        foreach (string[] relation in relations)
        {
            string name = $"{schema}.{relation[1]}";
            string[] queries = relation[2] switch
            {
                "r" => [TableQuery(name)],
                "i" => [IndexQuery(name), .. StructureQueries(name, method: relation[4])],
                _ => [],
            };
            foreach (string sql in queries)
            {
                await sessions.CompareAsync(seed, sql);
            }
        }
    }

    private static long[] Numbers(string answer) => [.. answer.Split('|').Select(n => long.Parse(n, CultureInfo.InvariantCulture))];

    private static string TableQuery(string table) =>
        $"SELECT {Digest}, sum(hashtext(t::text)), (SELECT count(*) FROM verify_heapam('{table}', check_toast => true)), "
        + $"(SELECT count(*) FROM pg_check_visible('{table}')), (SELECT count(*) FROM pg_check_frozen('{table}')) FROM {table} t";

    /// <summary>Looks every value up. The primary key answers without the table where the visibility map lets it.</summary>
    private static string IndexQuery(string index)
    {
        string[] parts = index.Split('_');
        if (parts[1] == "pkey")
        {
            return $"SELECT {Digest} FROM {parts[0]} WHERE id > 0";
        }

        string condition = IndexKind.All.Single(kind => kind.Name == parts[1]).Condition;
        return $"SELECT (SELECT {Digest} FROM {parts[0]} WHERE {condition}) FROM generate_series(0, {Workload.Values - 1}) k";
    }

    /// <summary>Finds damage that would change an answer only once the index has grown.</summary>
    private static string[] StructureQueries(string index, string method) => method switch
    {
        "btree" => [$"SELECT bt_index_parent_check('{index}')"],
        "brin" =>
        [
            $"""
            WITH p AS MATERIALIZED (
                SELECT page, brin_page_type(page) AS type
                FROM generate_series(0, pg_relation_size('{index}') / 8192 - 1) block, get_raw_page('{index}', block) page)
            SELECT (SELECT count(blknum) FROM p, brin_page_items(page, '{index}') WHERE type = 'regular')
                - (SELECT count(*) FROM p, brin_revmap_data(page) WHERE type = 'revmap' AND pages NOT IN ('(0,0)', '(4294967295,0)'))
                AS summaries_outside_the_range_map
            """,
        ],
        _ => [],
    };
}

using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Scripts;

/// <summary>
/// The SQL that changes rows of one table or partition. The rows are first staged as texts in a temporary table, then located by their
/// whole contents, and then deleted, updated and inserted by one statement each. Statements are complete once all rows are staged.
/// </summary>
internal sealed class TableChanges
{
    private const int BatchRows = 2000;
    private const int BatchCharacters = 1 << 20;

    private readonly int[] _kept;
    private readonly int[] _guarded;
    private readonly SortedSet<int> _updated = [];
    private UniqueIndex? _key;
    private long _replaces;

    /// <param name="target">A table or partition that holds rows itself.</param>
    /// <param name="number">Numbers the temporary table. It must be unique within the script.</param>
    /// <param name="isKeyed">Each row has its own value of the table's <see cref="Table.Key"/>, so it can be located by that.</param>
    public TableChanges(TargetTable target, int number, bool isKeyed)
    {
        Target = target;
        Number = number;
        _kept =
        [
            .. target.Columns.Where(column => column.Column.Generated != 'v').Index()
                .Where(column => !column.Item.IsGenerated).Select(column => column.Index),
        ];

        // PostgreSQL checks these row by row, so that an UPDATE could not swap two values. It never updates an identity that is ALWAYS.
        _guarded = target.Inputs(
        [
            .. target.Indexes.Where(index => !index.IsDeferrable).SelectMany(index => index.Inputs),
            .. target.Table.Columns.Where(column => column.Identity == 'a').Select(column => column.Number),
        ]);
        _key = target.Indexes.FirstOrDefault(index =>
            isKeyed && index.IsPlain && index.Parts.Select(part => part.Column).Order().SequenceEqual(target.Table.Key.Order()));
    }

    public TargetTable Target { get; }

    public int Number { get; }

    public string Stage => $"pg_temp.redoubt_changes_{Number}";

    /// <summary>The rows are located through a unique index.</summary>
    public bool IsKeyed => _key is not null;

    public long Inserts { get; private set; }

    public long Updates { get; private set; }

    public long Deletes { get; private set; }

    public long Count => Inserts + Updates + Deletes;

    /// <summary>Whether one row may be deleted and inserted again, by a replace or as a separate delete and insert.</summary>
    public bool MayReplace => _replaces > 0 || (Inserts > 0 && Deletes > 0);

    /// <summary>The FROM clause for the row <c>t</c> that has the key of the staged row <c>s</c>, or else its tuple ID.</summary>
    public string Lookup => $"FROM {Target.Rows} t WHERE " + string.Join(
        " AND ",
        _key?.Parts.Select(part => part.Comparison.Of(
            Target.Column(part.Column).In("t"), Target.Value(Target.Column(part.Column), "s.present"), part.Collation))
        ?? ["t.ctid = s.tid"]);

    /// <summary>Sets the <c>tid</c> of each present row, or NULL if <see cref="Lookup"/> finds none or another version.</summary>
    public string Locate => $"UPDATE {Stage} s SET tid = (\n    SELECT t.ctid {Lookup}\n"
        + $"      AND (s.version IS NULL OR s.version = t.xmin::text::int8) AND s.present = {Target.Texts("t")} LIMIT 1)\n"
        + "    WHERE s.present IS NOT NULL";

    /// <summary>Without a key: finds an equal row for each row that is not at its tuple ID. Only then does it scan the table.</summary>
    public string LocateByValue => $"""
        SET LOCAL enable_nestloop = off;
          WITH lost AS MATERIALIZED (
            SELECT n, present, row_number() OVER (PARTITION BY present) AS k FROM {Stage} WHERE present IS NOT NULL AND tid IS NULL),
          free AS MATERIALIZED (
            SELECT tid, texts, row_number() OVER (PARTITION BY texts) AS k
            FROM (SELECT t.ctid, {Target.Texts("t")} FROM {Target.Rows} t WHERE EXISTS (SELECT FROM lost)) t (tid, texts)
            WHERE texts IN (SELECT present COLLATE "C" FROM lost)
              AND NOT EXISTS (SELECT FROM {Stage} o WHERE o.present IS NOT NULL AND o.tid = t.tid))
          UPDATE {Stage} s SET tid = free.tid FROM lost JOIN free ON texts = lost.present AND free.k = lost.k WHERE s.n = lost.n;
          SET LOCAL enable_nestloop = on
        """;

    /// <summary>Tells the planner how many rows are staged.</summary>
    public string Analyze => $"ANALYZE {Stage} (n, action, tid)";

    /// <summary>Fails for rows that were not located.</summary>
    public Check IsGone => new(this, "s.present IS NOT NULL AND s.tid IS NULL", "the row has been changed or deleted since");

    public string Create(bool dropOnCommit) =>
        $"CREATE TEMPORARY TABLE {Stage} (n bigint, action text, tid tid, version bigint, present text[], wanted text[]"
        + (dropOnCommit ? ") ON COMMIT DROP" : ", origin bigint, origin_tid tid, is_chained bool)");

    /// <summary>Counts a change and decides how it is made; null if it changes no column that can be written.</summary>
    /// <param name="present">The present row's texts, for all columns that are not virtual; null for an insert.</param>
    /// <param name="wanted">The wanted row's texts, for the same columns; null for a delete.</param>
    /// <param name="tid">Where the present row probably is.</param>
    /// <param name="evenIfEqual">An update that changes nothing is staged too, so the result is never null.</param>
    public StagedRow? Add(string?[]? present, string?[]? wanted, string? tid, bool evenIfEqual = false)
    {
        string?[]? from = Keep(present), to = Keep(wanted);
        if (from is null)
        {
            Inserts++;
            return new StagedRow(Count, "insert", tid, from, to);
        }

        if (to is null)
        {
            Deletes++;
            return new StagedRow(Count, "delete", tid, from, to);
        }

        if (!evenIfEqual && from.AsSpan().SequenceEqual(to))
        {
            return null;
        }

        Updates++;
        if (_guarded.Any(i => from[i] != to[i]))
        {
            _replaces++;
            return new StagedRow(Count, "replace", tid, from, to);
        }

        _updated.UnionWith(Enumerable.Range(0, from.Length).Where(i => from[i] != to[i]));
        return new StagedRow(Count, "update", tid, from, to);
    }

    /// <summary>Stops locating rows by key. Call it before adding rows that need not differ in the key.</summary>
    public void ForgetKey() => _key = null;

    /// <summary>Decides and counts as <see cref="Add"/> does, after SQL has changed <see cref="Stage"/>. No row may follow.</summary>
    public async Task RecountAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        int[] guarded = await ReplacedByAsync(connection, cancellation);
        string action = "CASE WHEN present IS NULL THEN 'insert' WHEN wanted IS NULL THEN 'delete' "
            + $"WHEN {string.Join(" OR ", ["present = wanted", .. guarded.Select(Differs)])} THEN 'replace' ELSE 'update' END";
        await connection.ExecuteAsync($"UPDATE {Stage} SET action = {action} WHERE action <> {action}; {Analyze}", cancellation);
        string columns = string.Join(", ", Target.Written.Select((_, i) => $"bool_or({Differs(i)})"));
        var actions = (await connection.RowsAsync(
            $"SELECT action, count(*), ARRAY[{columns}]::bool[] FROM {Stage} GROUP BY action",
            row => (row.GetString(0), (Rows: row.GetInt64(1), Differs: row.GetFieldValue<bool[]>(2))), cancellation)).ToDictionary();
        long Of(string name) => actions.GetValueOrDefault(name).Rows;
        Inserts = Of("insert");
        Deletes = Of("delete");
        _replaces = Of("replace");
        Updates = Of("update") + _replaces;
        _updated.Clear();
        _updated.UnionWith(Enumerable.Range(0, Target.Written.Count).Where(i => Of("update") > 0 && actions["update"].Differs[i]));
    }

    /// <summary>The statements, each of a bounded size, that put rows into <see cref="Stage"/>.</summary>
    public async IAsyncEnumerable<string> FillAsync(
        IAsyncEnumerable<StagedRow> rows, bool withOrigins, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var sql = new StringBuilder();
        string columns = "n, action, tid, version, present, wanted" + (withOrigins ? ", origin, origin_tid" : "");
        int count = 0;
        await foreach (var row in rows.WithCancellation(cancellation))
        {
            sql.Append(count == 0 ? $"INSERT INTO {Stage} ({columns}) VALUES\n" : ",\n")
                .Append(CultureInfo.InvariantCulture, $"  ({row.Number}, '{row.Action}', {SqlText.Literal(row.Tid)}, ")
                .Append(row.Version is { } version ? $"{version}" : "NULL").Append(", ").Append(Array(row.Present)).Append(',')
                .Append(row.Present is null || row.Wanted is null ? " " : "\n    ").Append(Array(row.Wanted));
            if (withOrigins)
            {
                sql.Append(row.Origin is var (xmin, tid) ? $", {xmin}, '{tid}'" : ", NULL, NULL");
            }

            sql.Append(')');
            if (++count == BatchRows || sql.Length > BatchCharacters)
            {
                yield return sql.ToString();
                count = 0;
                sql.Length = 0;
            }
        }

        if (count > 0)
        {
            yield return sql.ToString();
        }
    }

    /// <summary>The statements that write, in order, each with the condition for the staged rows that it takes.</summary>
    /// <param name="oneRow">They take the PL/pgSQL record <c>s</c> instead of <see cref="Stage"/>, and do not test the condition.</param>
    public IEnumerable<(string Condition, string Sql)> Writes(bool oneRow = false)
    {
        (string, string) Write(string condition, string head, string keyword, string? join) => (condition, oneRow
            ? head + (join is null ? "" : $" WHERE {join}")
            : Outcome.Recorded(this, $"{head}\n    {keyword} {Stage} s WHERE {condition}{(join is null ? "" : $" AND {join}")}"));
        string Wanted(TargetColumn column) => Target.Value(column, "s.wanted").Sql;

        if (Deletes + _replaces > 0)
        {
            yield return Write("s.action IN ('delete', 'replace')", $"DELETE FROM {Target.Rows} t", "USING", "t.ctid = s.tid");
        }

        if (_updated.Count > 0)
        {
            var values = _updated.Select(i => $"{Target.Written[i].Column.Sql} = {Wanted(Target.Written[i])}");
            yield return Write("s.action = 'update'", $"UPDATE {Target.Rows} t SET {string.Join(", ", values)}", "FROM", "t.ctid = s.tid");
        }

        if (Inserts + _replaces > 0)
        {
            string columns = Target.Written.Count == 0 ? "" : $" ({string.Join(", ", Target.Written.Select(column => column.Column.Sql))})";
            string values = string.Join(", ", Target.Written.Select(Wanted));
            string insert = $"INSERT INTO {Target.Table.Sql} AS t{columns} OVERRIDING SYSTEM VALUE\n    SELECT {values}";
            yield return Write("s.action IN ('insert', 'replace')", insert, "FROM", null);
        }
    }

    /// <summary>The SQL condition that the staged row <c>s</c> changes one of some columns; null if no staged row can.</summary>
    /// <param name="numbers">Column numbers; 0 is the whole row.</param>
    /// <param name="gains">True selects the rows that get new values there, and false the rows that lose their old ones.</param>
    public string? Touches(IReadOnlyList<int> numbers, bool gains)
    {
        int[] inputs = Target.Inputs(numbers);
        if ((gains ? Inserts : Deletes) + _replaces == 0 && !_updated.Overlaps(inputs))
        {
            return null;
        }

        var (has, other) = gains ? ("s.wanted", "s.present") : ("s.present", "s.wanted");
        return $"{has} IS NOT NULL AND ({other} IS NULL"
            + $"{string.Concat(inputs.Select(i => $" OR s.present[{i + 1}] IS DISTINCT FROM s.wanted[{i + 1}]"))})";
    }

    private static string Differs(int i) => $"present[{i + 1}] IS DISTINCT FROM wanted[{i + 1}]";

    /// <summary>
    /// The positions of the columns whose change makes an update a delete and an insert. That would reset the columns that only a
    /// subscriber has. So in a published table, a unique column counts only if a value passes from one row to another.
    /// </summary>
    private async Task<int[]> ReplacedByAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        if (_guarded.Length == 0 || (await Subscribers.PublicationsAsync(connection, Target, cancellation)).Count == 0)
        {
            return _guarded;
        }

        string Values(string side, int i) => $"SELECT {side}[{i + 1}] FROM {Stage} WHERE present <> wanted AND {Differs(i)}";
        string passes = string.Join(" OR ", _guarded.Select(i => $"EXISTS ({Values("wanted", i)} INTERSECT {Values("present", i)})"));
        return await connection.ScalarAsync<bool>($"SELECT {passes}", cancellation)
            ? _guarded
            : [.. _guarded.Where(i => Target.Written[i].Column.Identity == 'a')];
    }

    private static string Array(string?[]? texts) => texts switch
    {
        null => "NULL",
        [] => "'{}'",
        _ => $"ARRAY[{string.Join(", ", texts.Select(SqlText.Literal))}]",
    };

    private string?[]? Keep(string?[]? texts) =>
        texts is null || texts.Length == _kept.Length ? texts : [.. _kept.Select(i => texts[i])];
}

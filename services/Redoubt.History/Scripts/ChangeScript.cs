using Npgsql;
using Redoubt.History.Rows;
using Redoubt.History.Servers;

namespace Redoubt.History.Scripts;

/// <summary>
/// Writes a script that changes rows, for psql or a driver: <see cref="Begin"/>, the staged rows, one block, and COMMIT. The block has
/// all guards and all writes, so that it fails as a whole also under psql's <c>ON_ERROR_ROLLBACK</c>.
/// </summary>
internal static class ChangeScript
{
    /// <summary>Ends <see cref="TargetTable.OwnersPath"/>.</summary>
    public const string ResetPath = "SET LOCAL search_path = pg_catalog, pg_temp";

    /// <summary>What the statements need beside <see cref="Database.ExactText"/>.</summary>
    public static IReadOnlyList<(string Name, string Value)> Settings { get; } =
    [
        ("session_replication_role", "replica"), ("event_triggers", "off"), ("lock_timeout", "30s"), ("enable_seqscan", "off"),
        ("jit", "off"),
    ];

    /// <summary>Starts the transaction. A superuser must run it.</summary>
    public static string Begin { get; } =
        "BEGIN;\nSET TRANSACTION ISOLATION LEVEL READ COMMITTED, READ WRITE;\nSET LOCAL client_encoding = 'UTF8';\n" + string.Concat(
            Database.ExactText.Concat(Settings).Select(setting => $"SET LOCAL {setting.Name} = "
                + $"{(setting.Name == "search_path" ? setting.Value : SqlText.Literal(setting.Value))};\n"));

    /// <summary>Writes the statements that turn each <c>Before</c> into its <c>After</c>, without <see cref="Begin"/> and COMMIT.</summary>
    /// <param name="output">Gets them.</param>
    /// <param name="connection">Has the tables as the script will find them. It may be one that <paramref name="read"/> uses.</param>
    /// <param name="tables">Tables and partitions that hold rows themselves.</param>
    /// <param name="read">Gives the rows of one.</param>
    /// <param name="cancellation">Stops it.</param>
    public static async Task WriteAsync(
        TextWriter output, NpgsqlConnection connection, IReadOnlyList<TablePair> tables,
        Func<TablePair, IAsyncEnumerable<RowChange>> read, CancellationToken cancellation)
    {
        var targets = await TargetTable.ReadAsync(connection, [.. tables.Select(pair => pair.Table.Oid)], cancellation);
        List<TableChanges> staged = [];
        foreach (var pair in tables)
        {
            var changes = new TableChanges(targets[pair.Table.Oid], staged.Count + 1, pair.Key.Count > 0);
            var rows = read(pair)
                .Select(row => changes.Add(row.Before?.Values, row.After?.Values, changes.IsKeyed ? null : row.Before?.Tid));
            await WriteRowsAsync(output, changes, rows.OfType<StagedRow>(), cancellation);
            staged.AddRange(changes.Count > 0 ? [changes] : []);
        }

        if (staged.Count > 0)
        {
            await output.WriteAsync(Block(await ChangePlan.ReadAsync(connection, staged, cancellation), [], [], byValue: true));
        }
    }

    /// <summary>Writes the statements that stage rows. Without rows it writes nothing.</summary>
    public static async Task WriteRowsAsync(
        TextWriter output, TableChanges changes, IAsyncEnumerable<StagedRow> rows, CancellationToken cancellation)
    {
        string columns = string.Join(", ", changes.Target.Written.Select(column => column.Column.Name));
        string head = $"\n{SqlText.Comment($"{changes.Target.Table.Display} ({columns})")}\n{changes.Create(dropOnCommit: true)};\n";
        await foreach (string sql in changes.FillAsync(rows, cancellation))
        {
            await output.WriteAsync($"{head}{sql};\n");
            head = "";
        }

        await output.WriteAsync(head.Length == 0 ? $"{changes.Analyze};\n" : "");
    }

    /// <summary>The block that locks, locates, writes and checks.</summary>
    /// <param name="plan">What it does.</param>
    /// <param name="guards">PL/pgSQL statements that run under the locks, before the others.</param>
    /// <param name="last">PL/pgSQL statements that run after all checks.</param>
    /// <param name="byValue">A row without a key that is not at its <c>tid</c> is searched for.</param>
    public static string Block(ChangePlan plan, IEnumerable<string> guards, IEnumerable<string> last, bool byValue)
    {
        static string Section(string comment, IEnumerable<string> statements) =>
            string.Concat(statements.Select((sql, i) => $"{(i == 0 ? $"\n  -- {comment}\n" : "")}  {sql};\n"));
        IEnumerable<string> Locate(TableChanges table) =>
            byValue && !table.IsKeyed ? [table.Locate, table.LocateByValue, table.IsGone.Guard] : [table.Locate, table.IsGone.Guard];
        static IEnumerable<string> Write(TableChanges table) =>
            [$"PERFORM {table.Target.OwnersPath}", .. table.Writes().Select(write => write.Sql), ResetPath];

        string body = Section("Other writers wait until the commit.", [.. plan.Tables.Select(ChangePlan.Lock), .. guards])
            + Section("Each present row must be there, unchanged.", plan.Tables.Where(t => t.Count > t.Inserts).SelectMany(Locate))
            + Section("No trigger or rule fires, and published tables need an identity.", plan.Suspension.Begin)
            + Section("The changes. Functions in constraints get the search_path of the table's owner.", plan.Tables.SelectMany(Write))
            + Section("The definitions are restored.", plan.Suspension.End)
            + Section("Foreign keys and deferrable constraints must hold.", plan.Checks.Select(check => check.Guard))
            + Section("The log records what this transaction is.", last);
        return $"\nDO {DollarQuoted($"\n#variable_conflict use_column\nBEGIN{body}END\n")};\n";
    }

    /// <summary>A string constant whose tag does not occur in <paramref name="body"/>.</summary>
    public static string DollarQuoted(string body)
    {
        string tag = "$changes";
        while (body.Contains(tag, StringComparison.Ordinal))
        {
            tag += "_";
        }

        return $"{tag}${body}{tag}$";
    }
}

using Redoubt.History.Rows;
using Redoubt.History.Servers;

namespace Redoubt.History.Scripts;

/// <summary>
/// Writes a script that changes rows, for psql or a driver: <see cref="Begin"/>, the staged rows, one block, and COMMIT. The block has
/// all guards and all writes, so that it fails as a whole also under psql's <c>ON_ERROR_ROLLBACK</c>.
/// </summary>
internal static class ChangeScript
{
    /// <summary>Restores the search path after <see cref="TargetTable.OwnersPath"/>.</summary>
    public const string ResetPath = "SET LOCAL search_path = pg_catalog, pg_temp";

    /// <summary>The settings that the statements need besides <see cref="Database.ExactText"/>.</summary>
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

    /// <summary>Writes the statements that stage rows. Without rows it writes nothing.</summary>
    public static async Task WriteRowsAsync(
        TextWriter output, TableChanges changes, IAsyncEnumerable<StagedRow> rows, CancellationToken cancellation)
    {
        string columns = string.Join(", ", changes.Target.Written.Select(column => column.Column.Name));
        string head = $"\n{SqlText.Comment($"{changes.Target.Table.Display} ({columns})")}\n{changes.Create(dropOnCommit: true)};\n";
        await foreach (string sql in changes.FillAsync(rows, withOrigins: false, cancellation))
        {
            await output.WriteAsync($"{head}{sql};\n", cancellation);
            head = "";
        }

        await output.WriteAsync(head.Length == 0 ? $"{changes.Analyze};\n" : "", cancellation);
    }

    /// <param name="guards">PL/pgSQL statements that run under the locks, before the others.</param>
    /// <param name="last">PL/pgSQL statements that run after all checks.</param>
    /// <param name="byValue">If a row without a key is not at its <c>tid</c>, the table is searched for an equal row.</param>
    public static string Block(ChangePlan plan, IEnumerable<string> guards, IEnumerable<string> last, bool byValue)
    {
        static string Section(string comment, IEnumerable<string> statements) =>
            string.Concat(statements.Select((sql, i) => $"{(i == 0 ? $"\n  -- {comment}\n" : "")}  {sql};\n"));
        IEnumerable<string> Locate(TableChanges table) =>
            byValue && !table.IsKeyed ? [table.Locate, table.LocateByValue, table.IsGone.Guard] : [table.Locate, table.IsGone.Guard];
        static IEnumerable<string> Write(TableChanges table) =>
            [$"PERFORM {table.Target.OwnersPath}", .. table.Writes().Select(write => write.Sql), ResetPath];

        string body = Section("Other writers wait until the commit.", [.. plan.Tables.Select(ChangePlan.Lock), .. guards, Outcome.Create])
            + Section("Each present row must be there, unchanged.", plan.Tables.Where(t => t.Count > t.Inserts).SelectMany(Locate))
            + Section("No trigger or rule fires, and published tables need an identity.", plan.Suspension.Begin)
            + Section("The changes. Functions in constraints get the search_path of the table's owner.", plan.Tables.SelectMany(Write))
            + Section("The definitions are restored.", plan.Suspension.End)
            + Section("The tables must have the wanted rows now.", plan.Tables.Select(Outcome.Guard))
            + Section("Foreign keys and deferrable constraints must hold.", plan.Checks.Select(check => check.Guard))
            + Section("The result is recorded.", last);
        return $"\nDO {DollarQuoted($"\n#variable_conflict use_column\nBEGIN{body}END\n")};\n";
    }

    public static string Do(params IEnumerable<string> statements) =>
        $"DO {DollarQuoted($"\n#variable_conflict use_column\nBEGIN\n{string.Concat(statements.Select(sql => $"  {sql};\n"))}END\n")}";

    /// <summary>Puts the text in dollar quotes, with a tag that does not occur in it.</summary>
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

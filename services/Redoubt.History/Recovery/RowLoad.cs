using Redoubt.History.Rows;
using Redoubt.History.Scripts;
using Redoubt.History.Servers;
using Redoubt.Migration.Servers;

namespace Redoubt.History.Recovery;

/// <summary>Streams the rows of past tables into one live table.</summary>
/// <param name="Source">Has the columns.</param>
/// <param name="Target">The live table.</param>
/// <param name="Columns">Each column of the source with the live one that it has become.</param>
internal sealed record RowLoad(Table Source, Table Target, IReadOnlyList<(Column Then, Column Now)> Columns)
{
    /// <summary>Follows renamed columns if it is the same table.</summary>
    /// <exception cref="HistoryException">A column cannot take its old values.</exception>
    public static async Task<RowLoad> PlanAsync(Sessions sessions, Table source, Table target, CancellationToken cancellation)
    {
        var then = await ColumnShapes.ReadAsync(sessions.Past, source.Oid, cancellation);
        var now = await ColumnShapes.ReadAsync(sessions.Live, target.Oid, cancellation);
        bool isSame = source.Oid == target.Oid;
        List<(Column, Column)> columns = [];
        foreach (var old in source.Columns)
        {
            var column = (isSame ? target.Column(old.Number) : null)
                ?? target.Columns.FirstOrDefault(other => other.Name == old.Name && !(isSame && source.Column(other.Number) is not null));
            if (column is null && old.Generated == 0)
            {
                throw new HistoryException(
                    $"Table {target.Display} no longer has the column {old.Sql}; add it again, or recover a copy with --as NAME.");
            }

            if (column is not { Generated: '\0' })
            {
                continue;
            }

            string before = then.GetValueOrDefault(old.Name, ""), after = now.GetValueOrDefault(column.Name, "");
            columns.Add(ColumnShapes.Fits(before, after) ? (old, column) : throw new HistoryException(
                $"The type of column {column.Sql} of {target.Display} has changed from ({before}) to ({after}), which could change its "
                + "values; change it back, or read the rows in a branch at that point."));
        }

        return new RowLoad(source, target, columns);
    }

    /// <summary>
    /// Lets the functions that constraints and generated columns call find unqualified names, as in a session of the table's owner.
    /// </summary>
    public static async Task UseOwnersPathAsync(Sessions sessions, Table table, string schema, CancellationToken cancellation) =>
        await sessions.Live.ExecuteAsync(
            $"SELECT {TargetTable.SetOwnersPath("quote_ident($2)")} FROM pg_class WHERE oid = $1::oid",
            cancellation, (long)table.Oid, schema);

    /// <summary>Adds the rows of one table, without those of its children, and returns their number.</summary>
    /// <param name="sessions">The live one is in its transaction.</param>
    /// <param name="from">The source, or a partition of it.</param>
    /// <param name="freeze">The transaction has created the target, so no vacuum has to write its pages again.</param>
    /// <param name="cancellation">Ends both statements.</param>
    public async Task<long> RunAsync(Sessions sessions, Table from, bool freeze, CancellationToken cancellation)
    {
        string encoding = $"ENCODING {SqlText.Literal(sessions.Past.PostgresParameters["server_encoding"])}";
        string read = $"SELECT {string.Join(", ", Columns.Select(pair => pair.Then.Sql))} FROM ONLY {from.Sql}";
        string into = Columns.Count == 0 ? Target.Sql : $"{Target.Sql} ({string.Join(", ", Columns.Select(pair => pair.Now.Sql))})";

        // Neither is disposed of after an error, which would read the rest of the table.
        var reader = await sessions.Past.BeginTextExportAsync($"COPY ({read}) TO STDOUT ({encoding})", cancellation);
        var writer = await sessions.Live.BeginTextImportAsync($"COPY {into} FROM STDIN ({encoding}, FREEZE {freeze})", cancellation);
        Stream source = reader.BaseStream, target = writer.BaseStream;
        byte[] buffer = new byte[1 << 16];
        long rows = 0;
        for (int length; (length = await source.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellation)) > 0;)
        {
            rows += buffer.AsSpan(0, length).Count((byte)'\n');
            await target.WriteAsync(buffer.AsMemory(0, length), cancellation);
        }

        await source.DisposeAsync();
        await target.DisposeAsync();
        return rows;
    }
}

using Redoubt.History.Rows;
using Redoubt.History.Scripts;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery;

/// <summary>Streams the rows of past tables into one live table, and proves that they have arrived as they were.</summary>
/// <param name="Columns">Each column of the source with the live one that it has become.</param>
internal sealed record RowLoad(Table Source, Table Target, IReadOnlyList<(Column Then, Column Now)> Columns)
{
    /// <summary>
    /// The output function of <c>xml</c> drops the declaration, also within arrays and composites. A value is stored as text is, so the
    /// past state uses that type's function meanwhile. A domain has a copy of its base type's.
    /// </summary>
    private const string BeginExactOutput =
        "BEGIN; UPDATE pg_type SET typoutput = 'textout'::regproc WHERE typoutput = 'xml_out'::regproc";

    /// <summary>The tables that are read: the source, or its partitions. Inheritance children have loads of their own.</summary>
    public IReadOnlyList<Table> From { get; init; } = [Source];

    /// <summary>A WHERE clause for both sides, or empty.</summary>
    public string Filter { get; init; } = "";

    /// <summary>The stored generated columns. They are not copied, because the live server computes them again.</summary>
    private List<(Column Then, Column Now)> Generated { get; init; } = [];

    private bool HasXml { get; init; }

    private IEnumerable<string> Sources => From.Where(table => table.HasRows).Select(table => $"ONLY {table.Sql} {Filter}");

    /// <summary>Pairs the columns of two tables. It follows renamed columns if they are the same table.</summary>
    public static async Task<RowLoad> PlanAsync(Sessions sessions, Table source, Table target, CancellationToken cancellation)
    {
        var then = await ColumnShapes.ReadAsync(sessions.Past, source.Oid, cancellation);
        var now = await ColumnShapes.ReadAsync(sessions.Live, target.Oid, cancellation);
        bool isSame = source.Oid == target.Oid;
        List<(Column, Column)> columns = [], generated = [];
        foreach (var old in source.Columns)
        {
            var column = (isSame ? target.Column(old.Number) : null)
                ?? target.Columns.FirstOrDefault(other => other.Name == old.Name && !(isSame && source.Column(other.Number) is not null));
            if (column is null && old.Generated == 0)
            {
                throw HistoryException.WithRemedies($"Table {target.Display} no longer has the column {old.Sql}", "add it again.");
            }

            if (column is { Generated: 's' })
            {
                generated.Add((old, column));
            }

            if (column is not { Generated: '\0' })
            {
                continue;
            }

            string before = then.GetValueOrDefault(old.Name, ""), after = now.GetValueOrDefault(column.Name, "");
            if (!ColumnShapes.Fits(before, after))
            {
                throw HistoryException.WithRemedies(
                    $"The type of column {column.Sql} of {target.Display} has changed from ({before}) to ({after}), which could change "
                    + "its values.");
            }

            columns.Add((old, column));
        }

        return new RowLoad(source, target, columns)
        {
            Generated = generated,
            HasXml = then.Values.Any(shape => shape.Contains("xml", StringComparison.Ordinal)),
        };
    }

    /// <summary>Plans a load into the live relation of the same name; null if there is none with the source's columns.</summary>
    public static async Task<RowLoad?> ToNamesakeAsync(Sessions sessions, Table source, CancellationToken cancellation)
    {
        var found = await Relation.FindAsync(sessions.Live, source.Schema, source.Name, cancellation);
        var target = (await TableCatalog.ReadAsync(sessions.Live, [found?.Oid ?? 0], cancellation)).Values.FirstOrDefault();
        return target is not null && source.Columns.All(old => target.Columns.Any(now => (now.Name, now.Type) == (old.Name, old.Type)))
            ? await PlanAsync(sessions, source, target, cancellation) : null;
    }

    /// <summary>Whether a table has the rows that it had, in all the columns that it has now.</summary>
    public static async Task<bool> IsUnchangedAsync(Sessions sessions, Family then, Family now, CancellationToken cancellation)
    {
        bool isSame = then.Oids == now.Oids;
        foreach (var (source, target) in then.Members.Zip(now.Members))
        {
            var columns = source.Columns.Join(
                target.Columns, old => (old.Number, old.Type), column => (column.Number, column.Type), (old, column) => (old, column));
            var load = new RowLoad(source, target, [.. columns]);
            isSame = isSame && load.Columns.Count == target.Columns.Count
                && (target.Kind == 'p' || (source.HasRows && target.HasRows && await load.IsEqualAsync(sessions, cancellation)));
        }

        return isSame;
    }

    /// <summary>Adds the rows to the empty target, compares both sides, and returns their number.</summary>
    /// <param name="sessions">Its live session must be in a transaction.</param>
    /// <param name="schema">The schema in which the functions of constraints and generated columns may look for names.</param>
    /// <param name="freeze">Uses COPY FREEZE, which spares a later vacuum. This transaction must have created the target.</param>
    public async Task<long> RunAsync(Sessions sessions, string schema, bool freeze, RecoveryReport report, CancellationToken cancellation)
    {
        await sessions.Live.ExecuteAsync(
            $"SELECT {TargetTable.SetOwnersPath("quote_ident($2)")} FROM pg_class WHERE oid = $1::oid",
            cancellation, (long)Target.Root, schema);
        long rows = await CopyAsync(sessions, freeze, cancellation);
        await sessions.Live.ExecuteAsync("RESET search_path", cancellation);
        if (!await IsEqualAsync(sessions, cancellation))
        {
            throw HistoryException.WithRemedies(
                $"Nothing was recovered, because the rows that were loaded into {Target.Display} differ from those at that point.");
        }

        if (Generated.Count > 0 && !await (this with { Columns = [.. Columns, .. Generated] }).IsEqualAsync(sessions, cancellation))
        {
            report.Notes.Add($"The generated columns of {Target.Display} were computed again, and have other values than at that point.");
        }

        return rows;
    }

    /// <summary>Whether the target has the rows, and no others.</summary>
    public async Task<bool> IsEqualAsync(Sessions sessions, CancellationToken cancellation)
    {
        string target = $"{(Target.Kind == 'p' ? "" : "ONLY ")}{Target.Sql} {Filter}";
        var digests = await Task.WhenAll(
            RowDigest.ReadAsync(sessions.Past, Source, Columns.Select(pair => pair.Then), Sources, cancellation),
            RowDigest.ReadAsync(sessions.Live, Target, Columns.Select(pair => pair.Now), [target], cancellation));
        return digests[0] == digests[1];
    }

    /// <summary>Adds the rows without comparing them, and returns their number.</summary>
    public async Task<long> CopyAsync(Sessions sessions, bool freeze, CancellationToken cancellation)
    {
        long rows = 0;
        foreach (string from in Sources)
        {
            rows += await CopyAsync(sessions, from, freeze, cancellation);
        }

        return rows;
    }

    private async Task<long> CopyAsync(Sessions sessions, string from, bool freeze, CancellationToken cancellation)
    {
        await sessions.Past.ExecuteAsync(HasXml ? BeginExactOutput : "BEGIN", cancellation);
        string encoding = $"ENCODING {SqlText.Literal(sessions.Past.PostgresParameters["server_encoding"])}";
        string read = $"SELECT {string.Join(", ", Columns.Select(pair => pair.Then.Sql))} FROM {from}";
        string into = Columns.Count == 0 ? Target.Sql : $"{Target.Sql} ({string.Join(", ", Columns.Select(pair => pair.Now.Sql))})";

        // The reader and the writer are not disposed after an error, because that would read the rest of the table.
        var reader = await sessions.Past.BeginTextExportAsync($"COPY ({read}) TO STDOUT ({encoding})", cancellation);
        var writer = await sessions.Live.BeginTextImportAsync($"COPY {into} FROM STDIN ({encoding}, FREEZE {freeze})", cancellation);
        Stream source = reader.BaseStream, target = writer.BaseStream;
        byte[] buffer = new byte[1 << 16];
        long rows = 0;
        int length;
        while ((length = await source.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellation)) > 0)
        {
            rows += buffer.AsSpan(0, length).Count((byte)'\n');
            await target.WriteAsync(buffer.AsMemory(0, length), cancellation);
        }

        await source.DisposeAsync();
        await sessions.Past.ExecuteAsync("ROLLBACK", cancellation);
        await target.DisposeAsync();
        return rows;
    }
}

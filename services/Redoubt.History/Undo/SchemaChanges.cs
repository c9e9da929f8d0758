using Npgsql;
using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Rows;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Undo;

/// <summary>
/// Finds what transactions changed besides rows. It compares the catalogs' rows in the two states, so that temporary objects, statistics,
/// and DDL that the transaction itself took back do not count.
/// </summary>
internal static class SchemaChanges
{
    /// <summary>The OID of <c>pg_class</c>.</summary>
    private const string Relations = "1259";
    // Verbs for the phrase that says what happened to a table.
    private const string Dropped = "dropped", Refiled = "truncated or rewrote", Narrowed = "dropped a column of";

    /// <summary>The OID and file of each catalog of the database, in <c>pg_catalog</c> (OID 11), whose changes may be DDL.</summary>
    private const string Catalogs = """
        SELECT oid, coalesce(nullif(reltablespace, 0), (SELECT dattablespace FROM pg_database WHERE datname = current_database())),
          pg_relation_filenode(oid)
        FROM pg_class WHERE oid BETWEEN 1 AND 16383 AND relnamespace = 11 AND relkind = 'r' AND NOT relisshared
          AND relname NOT IN ('pg_statistic', 'pg_statistic_ext_data', 'pg_subscription_rel', 'pg_aggregate', 'pg_range')
        """;

    /// <summary>The type and name of each object in the arrays $1 and $2, in their order, and whether it is temporary.</summary>
    private const string Identify = """
        SELECT type, identity, coalesce(schema, identity) ~ '\mpg_(toast_)?temp_[0-9]+\M'
        FROM unnest($1::text::oid[], $2::text::oid[]) WITH ORDINALITY o (class, id, i), pg_identify_object(class, id, 0) ORDER BY i
        """;

    /// <summary>
    /// A description and a value for each role, membership, setting and database. A past state has passwords of its own, so they are not
    /// compared. Instead a role differs if one of the transactions $1 has written its row.
    /// </summary>
    private const string Shared = """
        SELECT 'role ' || quote_ident(rolname), concat(to_jsonb(r) - 'rolpassword', r.xmin::text = ANY ($1)) FROM pg_authid r
        UNION ALL SELECT 'the members of role ' || roleid::regrole, to_jsonb(m)::text FROM pg_auth_members m
        UNION ALL SELECT 'the settings of a role or database', to_jsonb(s)::text FROM pg_db_role_setting s
        UNION ALL SELECT 'the privileges of parameter ' || parname, paracl::text FROM pg_parameter_acl
        UNION ALL SELECT 'database ' || quote_ident(datname), concat(datdba, datacl, ' ', datconnlimit, datistemplate) FROM pg_database
        """;

    /// <summary>Catalogs whose rows describe another catalog's object: that catalog's OID, and the column that names the object.</summary>
    private static readonly Dictionary<string, (string Class, string Column)> Parts = new()
    {
        ["pg_attribute"] = (Relations, "attrelid"),
        ["pg_attrdef"] = (Relations, "adrelid"),
        ["pg_index"] = (Relations, "indexrelid"),
        ["pg_sequence"] = (Relations, "seqrelid"),
        ["pg_inherits"] = (Relations, "inhrelid"),
        ["pg_partitioned_table"] = (Relations, "partrelid"),
        ["pg_foreign_table"] = (Relations, "ftrelid"),
        // 1247 is the OID of pg_type, and 3602 that of pg_ts_config.
        ["pg_enum"] = ("1247", "enumtypid"),
        ["pg_ts_config_map"] = ("3602", "mapcfg"),
    };

    /// <summary>The columns of <c>pg_class</c> that are only estimates or hints, so that their change is no DDL.</summary>
    private static readonly HashSet<string> Hints =
    [
        "relpages", "reltuples", "relallvisible", "relallfrozen", "relfrozenxid", "relminmxid", "relhasindex", "relhasrules",
        "relhastriggers", "relhassubclass",
    ];

    /// <summary>Describes the interval's changes to schema objects, or else to large objects, or else to roles and settings.</summary>
    /// <returns>Null if only rows were changed. Otherwise a phrase that follows "it", the commands to advise, and whether a large object
    /// was deleted or overwritten.</returns>
    public static async Task<(string Text, Remedy[] Advice, bool LostLargeObject)?> FindAsync(
        UndoOrder order, Interval interval, RowReader reader, CancellationToken cancellation)
    {
        var (objects, large, isLost) = await ChangedObjectsAsync(interval.Changed, reader, cancellation);
        var before = await IdentifyAsync(reader.Before, objects.Keys, cancellation);
        var after = await IdentifyAsync(reader.After, objects.Keys, cancellation);
        // Each change is (the verb, the object before, the object after). The order puts first what the user most needs to know: a dropped
        // schema, then tables that existed before.
        var changes = (
            from change in objects.Values.Zip(before, after)
            let known = change.Second ?? change.Third
            where known is { IsTemporary: false }
            let verb = change switch { (_, null, _) => "created", (_, _, null) => Dropped, _ => change.First }
            let isLostSchema = verb == Dropped && known!.Value.Type == "schema"
            orderby !isLostSchema, change.Second?.Type != "table", verb == "altered",
                known!.Value.Type != "table", known.Value.Type == "type"
            select (Verb: verb, known.Value.Type, known.Value.Name)).ToList();
        if (changes.Count > 0)
        {
            var named = changes.Where((change, i) => i == 0 || change is { Type: "table", Verb: not "created" }).ToList();
            string more = named.Count > 5 ? $" and changed {named.Count - 5} more tables" : "";
            string text = string.Join(", ", named.Take(5).Select(one => $"{one.Verb} {one.Type} {one.Name}"));
            return (text + more, AdviceFor(order, changes), isLost);
        }

        if (large is not null)
        {
            return (large, [], isLost);
        }

        // If both states are databases of one server, they have the same shared catalogs.
        if ((reader.Before.Host, reader.Before.Port) == (reader.After.Host, reader.After.Port))
        {
            return null;
        }

        string[] xids = [.. interval.Commits.Select(commit => $"{(uint)commit.Xid}")];
        var (then, now) = await reader.BothAsync(
            state => state.RowsAsync(Shared, row => (Name: row.GetString(0), Value: row.GetString(1)), cancellation, [xids]));
        return then.Except(now).Concat(now.Except(then)).FirstOrDefault().Name is { } name
            ? ($"changed {name}", AdviceFor(order, []), false)
            : null;
    }

    private static Remedy[] AdviceFor(UndoOrder order, List<(string Verb, string Type, string Name)> changes)
    {
        var damaged = changes.FindAll(change => change is { Type: "table", Verb: Dropped or Refiled or Narrowed });
        var tables = order.Recovery(
            RecoveryScope.Table, damaged.ConvertAll(table => table.Name), replace: damaged.Exists(table => table.Verb != Dropped));
        return (changes, damaged) switch
        {
            ([(Dropped, "schema", var schema), ..], _) =>
                [order.Recovery(RecoveryScope.Schema, [schema]), order.Copy(RecoveryScope.Schema, schema)],
            (_, [var only]) => [tables, order.Copy(RecoveryScope.Table, only.Name)],
            (_, []) => [order.RowsOnly()],
            _ => [tables],
        };
    }

    /// <summary>
    /// Compares the rows of the catalogs that have changed blocks. It returns a verb for each changed object, by catalog and OID, a phrase
    /// for the first changed large object, and whether a large object has lost contents.
    /// </summary>
    private static async Task<(Dictionary<(string Class, string Id), string>, string? Large, bool IsLargeLost)> ChangedObjectsAsync(
        ChangedBlocks changed, RowReader reader, CancellationToken cancellation)
    {
        var files = await reader.After.RowsAsync(
            Catalogs,
            row => (Oid: row.Oid(0), File: new FileId(row.Oid(1), row.Oid(2))),
            cancellation);
        uint[] written = [.. files.Where(catalog => changed.Of(catalog.File) is not { Count: 0 }).Select(catalog => catalog.Oid)];
        Dictionary<(string, string), string> objects = [];
        string? large = null;
        bool isLost = false;
        if (written.Length == 0)
        {
            return (objects, large, isLost);
        }

        foreach (var pair in (await reader.PairAsync(written, cancellation)).OrderBy(pair => pair.Table.Oid != TableCatalog.LargeObjects))
        {
            await foreach (var change in reader.ReadAsync(pair, changed, cancellation))
            {
                string[] columns =
                [
                    .. pair.Columns.Where((_, i) => change is not { Before: { } old, After: { } now } || old.Values[i] != now.Values[i])
                        .Select(column => column.Name),
                ];
                string? Value(string name) => pair.Columns.Index().Where(column => column.Item.Name == name)
                    .Select(column => (change.Before ?? change.After)!.Values[column.Index]).FirstOrDefault();
                if (pair.Table.Oid is TableCatalog.LargeObjects or TableCatalog.LargeObjectPages)
                {
                    large ??= pair.Table.Oid == TableCatalog.LargeObjects && change.After is null
                        ? $"deleted large object {Value("oid")}"
                        : $"changed large object {Value("loid") ?? Value("oid")}";
                    isLost |= change.Before is not null;
                    if (isLost)
                    {
                        break;
                    }

                    continue;
                }

                if (!columns.All(Hints.Contains))
                {
                    // Find the object that the row describes: through the table of parts, through a generic reference as in pg_depend, by
                    // the row's own OID, or else the catalog itself.
                    var id = pair.Table switch
                    {
                        var table when Parts.TryGetValue(table.Name, out var part) => (part.Class, Value(part.Column)!),
                        _ when (Value("classoid") ?? Value("classid")) is { } catalog => (catalog, Value("objoid") ?? Value("objid")!),
                        var table when Value("oid") is { } oid => ($"{table.Oid}", oid),
                        var table => (Relations, $"{table.Oid}"),
                    };
                    objects[id] = change.Before switch
                    {
                        not null when columns.Contains("relfilenode") => Refiled,
                        not null when columns.Contains("attisdropped") => Narrowed,
                        _ => objects.GetValueOrDefault(id, "altered"),
                    };
                }
            }
        }

        return (objects, large, isLost);
    }

    private static Task<List<(string Type, string Name, bool IsTemporary)?>> IdentifyAsync(
        NpgsqlConnection connection, IReadOnlyCollection<(string Class, string Id)> objects, CancellationToken cancellation) =>
        connection.RowsAsync<(string, string, bool)?>(
            Identify, row => row.IsDBNull(1) ? null : (row.GetString(0), row.GetString(1), row.GetBoolean(2)), cancellation,
            $"{{{string.Join(',', objects.Select(id => id.Class))}}}", $"{{{string.Join(',', objects.Select(id => id.Id))}}}");
}

using Npgsql;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Checks;

/// <summary>
/// A table's replica identity: how replication finds the row of an UPDATE or DELETE. Once a table without a usable identity is published,
/// those statements fail on the publisher, which is the target during reverse replication.
/// </summary>
/// <param name="Table">With its schema, quoted.</param>
/// <param name="Kind"><c>relreplident</c>: d, n, f or i.</param>
/// <param name="Deferrable">The primary key is deferrable, and so identifies nothing.</param>
/// <param name="KeyIsGenerated">The index that the subscriber would search has a generated column. Null: there is none.</param>
/// <param name="Generated">One of the table's generated columns.</param>
/// <param name="Incomparable">One of the columns whose type has no equality, such as json.</param>
/// <param name="Candidate">The best index that could be the identity.</param>
/// <param name="Scanned">The table is large, has no index, and has seen updates or deletes.</param>
internal sealed record ReplicaIdentity(
    string Table, string Kind, bool Deferrable, bool? KeyIsGenerated, string? Generated, string? Incomparable,
    string? Candidate, bool Scanned)
{
    /// <summary>A type has equality through a default B-tree or hash operator class; a container, if all its parts have.</summary>
    private const string Query = $"""
        WITH RECURSIVE incomparable (type) AS (
          SELECT oid FROM pg_type t WHERE typtype = 'b' AND typsubscript <> 'array_subscript_handler'::regproc AND NOT EXISTS (
            SELECT FROM pg_opclass k JOIN pg_am m ON m.oid = opcmethod
            WHERE opcdefault AND amname IN ('btree', 'hash') AND (opcintype = t.oid
              OR opcintype IN (SELECT casttarget FROM pg_cast WHERE castsource = t.oid AND castmethod = 'b' AND castcontext = 'i')))
          UNION SELECT whole FROM incomparable JOIN (
            SELECT oid, typbasetype FROM pg_type UNION ALL SELECT typarray, oid FROM pg_type
            UNION ALL SELECT reltype, atttypid FROM pg_attribute JOIN pg_class c ON c.oid = attrelid WHERE attnum > 0
            ) parts (whole, part) ON part = type WHERE whole <> 0),
        keys AS NOT MATERIALIZED (
          SELECT i.*, quote_ident(relname) AS name, a.* FROM pg_index i JOIN pg_class c ON c.oid = indexrelid, LATERAL (
            SELECT bool_or(attgenerated <> '') AS generated, bool_and(attnotnull) AS required FROM pg_attribute
            WHERE attrelid = indrelid AND attnum = ANY (indkey[0:indnkeyatts - 1])) a
          WHERE indisvalid AND indisunique AND indimmediate AND indpred IS NULL AND indexprs IS NULL),
        columns AS NOT MATERIALIZED (SELECT * FROM pg_attribute WHERE attnum > 0 AND NOT attisdropped)
        SELECT format('%I.%I', nspname, relname), relreplident::text,
          EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary AND NOT indimmediate),
          (SELECT generated FROM keys WHERE indrelid = c.oid AND CASE relreplident WHEN 'i' THEN indisreplident ELSE indisprimary END),
          (SELECT min(quote_ident(attname)) FROM columns WHERE attrelid = c.oid AND attgenerated <> ''),
          (SELECT min(format('%I (%s)', attname, atttypid::regtype)) FROM columns
            WHERE attrelid = c.oid AND attgenerated = '' AND atttypid = ANY (ARRAY(TABLE incomparable))),
          (SELECT name FROM keys WHERE indrelid = c.oid AND required AND NOT generated
            ORDER BY indisprimary DESC, indnkeyatts, name LIMIT 1),
          reltuples > 100000 AND NOT relhasindex AND pg_stat_get_tuples_updated(c.oid) + pg_stat_get_tuples_deleted(c.oid) > 0
        FROM {Scope.Relations} WHERE {Scope.ReplicatedTable} ORDER BY 1
        """;

    /// <summary>
    /// From this version on, a publisher refuses to update a table whose identity has a generated column that it does not send.
    /// </summary>
    private const int RefusesGenerated = 18;

    public static Task<List<ReplicaIdentity>> ReadAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        connection.RowsAsync(
            Query,
            row => new ReplicaIdentity(
                row.GetString(0), row.GetString(1), row.GetBoolean(2), row.GetFieldValue<bool?>(3), row.GetValue(4) as string,
                row.GetValue(5) as string, row.GetValue(6) as string, row.GetBoolean(7)),
            cancellation);

    /// <summary>What is wrong with the identity, if anything.</summary>
    public Obstacle? Judge(string database, int sourceMajor, int targetMajor)
    {
        const string Fails = "so publishing it would make UPDATE and DELETE fail on the";
        bool full = Kind == "f", generatedFails = Generated is not null && Math.Max(sourceMajor, targetMajor) >= RefusesGenerated;
        var (severity, problem) = this switch
        {
            { Kind: "d", Deferrable: true } =>
                (Severity.Blocker, $"has a deferrable primary key, which is no replica identity, {Fails} source"),
            { Kind: "n" } or { Kind: not "f", KeyIsGenerated: null } => (Severity.Blocker, $"has no replica identity, {Fails} source"),
            { KeyIsGenerated: true } => (Severity.Blocker, "has a generated column in its key, which replication does not send"),
            _ when full && generatedFails && sourceMajor >= RefusesGenerated =>
                (Severity.Blocker, $"has REPLICA IDENTITY FULL and the generated column {Generated}, {Fails} source"),
            { Kind: "f", KeyIsGenerated: null, Incomparable: not null } => (Severity.Blocker,
                $"has REPLICA IDENTITY FULL, and the target could not find a row to update, because column {Incomparable} has no equality"),
            _ when full && generatedFails =>
                (Severity.ReverseBlocker, $"has REPLICA IDENTITY FULL and the generated column {Generated}, {Fails} target"),
            { Kind: "f", Scanned: true } => (Severity.Warning, "has no index, so the target scans it for each updated or deleted row"),
            _ => (Severity.Warning, null),
        };
        string fix = this switch
        {
            { Candidate: not null } => $"Run: ALTER TABLE {Table} REPLICA IDENTITY USING INDEX {Candidate};",
            { Incomparable: null, HasGeneratedPrimaryKey: false } when !full && !generatedFails =>
                $"Add a primary key that is not deferrable, or run: ALTER TABLE {Table} REPLICA IDENTITY FULL;",
            _ => "Create a unique index on columns that are NOT NULL and not generated, adding an identity column if there are none, "
                + "and name it in ALTER TABLE … REPLICA IDENTITY USING INDEX.",
        };
        return problem is null ? null : new Obstacle(severity, "replica-identity", database, $"Table {Table} {problem}.", fix)
        {
            Subject = severity == Severity.Blocker ? $"table {Table}" : null,
        };
    }

    /// <summary>Under FULL the subscriber would search by such a key. With another identity index it is unknown, and assumed.</summary>
    private bool HasGeneratedPrimaryKey => KeyIsGenerated == true || (Kind == "i" && Generated is not null);
}

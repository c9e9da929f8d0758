using Npgsql;
using NpgsqlTypes;

namespace Redoubt.Streaming.Events;

/// <summary>
/// Describes a table's columns and key, for snapshots and changes alike. The decoder's catalog is newer than the change that it decodes, so
/// a Relation message takes precedence over it. Not thread-safe.
/// </summary>
internal sealed class TableCatalog
{
    /// <summary>
    /// Whether the column <c>a</c> of the table <c>c</c> is in its key. A deferrable primary key is no key: within a transaction two rows
    /// may share it, and their events would overwrite each other.
    /// </summary>
    public const string IsKeySql = """
        EXISTS (SELECT FROM pg_catalog.pg_index i
                WHERE i.indrelid = c.oid AND i.indisvalid AND i.indimmediate
                  AND CASE c.relreplident WHEN 'i' THEN i.indisreplident WHEN 'n' THEN false ELSE i.indisprimary END
                  AND a.attnum = ANY ((i.indkey::pg_catalog.int2[])[0:i.indnkeyatts - 1]))
        """;

    /// <summary>Whether column <c>a</c> is published. PostgreSQL 17 publishes no generated column, and 18 the stored ones.</summary>
    public const string IsPublishedSql =
        "a.attgenerated = '' OR a.attgenerated = 's' AND pg_catalog.current_setting('server_version_num')::int >= 180000";

    private static readonly string ColumnsSql = $"""
        SELECT {Transcoder.Name("n.nspname")}, {Transcoder.Name("c.relname")}, {Transcoder.Name("a.attname")},
               a.atttypid, a.atttypmod, a.attisdropped, {IsKeySql}, {IsPublishedSql}, c.relreplident = 'f'
        FROM pg_catalog.pg_class c
        JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
        LEFT JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0
        WHERE c.oid = $1
        ORDER BY a.attnum
        """;

    private readonly TypeCatalog _types = new();
    private readonly Dictionary<uint, string[]> _lastKeys = [];

    public void Learn(TypeMessage type) => _types.Learn(type);

    /// <summary>The table as the connection sees it; null if there is none.</summary>
    public async Task<TableShape?> DescribeAsync(NpgsqlConnection connection, uint relation, CancellationToken cancellationToken)
    {
        if (await ReadAsync(connection, relation, cancellationToken) is not { } table)
        {
            return null;
        }

        RelationColumn[] columns = [.. table.Columns.Where(column => !column.IsDropped).Select(column => column.Column)];
        return await ShapeAsync(connection, new RelationMessage(relation, table.Schema, table.Name, 'd', columns), cancellationToken);
    }

    /// <summary>The table as it was at the changes that follow the message. It may have been altered or dropped since.</summary>
    /// <param name="connection">Its catalog may be newer than the message.</param>
    /// <param name="topicKey">The key columns of its topic's events so far. With <c>FULL</c>, the message does not tell the key.</param>
    public async Task<TableShape> DescribeAsync(
        NpgsqlConnection connection, RelationMessage relation, CancellationToken cancellationToken, string[]? topicKey = null)
    {
        if (relation.ReplicaIdentity == 'f')
        {
            string[]? key = topicKey;
            if (key is null || !key.All(name => relation.Columns.Any(c => c.Name == name)))
            {
                var table = await ReadAsync(connection, relation.Id, cancellationToken);
                key = (table is null ? null : PrimaryKey(relation, table)) ?? LastKey(relation);
            }

            relation = relation with { Columns = [.. relation.Columns.Select(c => c with { IsIdentity = key.Contains(c.Name) })] };
        }

        return await ShapeAsync(connection, relation, cancellationToken);
    }

    /// <summary>The message's names for the columns of the catalog's key; null if the catalog has changed too much.</summary>
    private static string[]? PrimaryKey(RelationMessage relation, CatalogTable table)
    {
        List<string> key = [];
        foreach (var (place, (column, _)) in table.Columns.Index().Where(entry => entry.Item.Column.IsIdentity))
        {
            // A renamed column has kept its place, unless one before it was dropped at an unknown time.
            if (relation.Columns.Any(old => old.Name == column.Name))
            {
                key.Add(column.Name);
            }
            else if (place < relation.Columns.Count && relation.Columns[place].Type == column.Type
                && !table.Columns.Take(place).Any(earlier => earlier.IsDropped))
            {
                key.Add(relation.Columns[place].Name);
            }
            else
            {
                return null;
            }
        }

        return key.Count > 0 || table.IsIdentityFull ? [.. key] : null;
    }

    private static async Task<CatalogTable?> ReadAsync(NpgsqlConnection connection, uint relation, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(ColumnsSql, connection);
        command.Parameters.Add(new NpgsqlParameter { NpgsqlDbType = NpgsqlDbType.Oid, Value = relation });
        await using var rows = await command.ExecuteReaderAsync(cancellationToken);
        CatalogTable? table = null;
        bool isKeyWhole = true;
        foreach (object[] row in await new Transcoder(connection).RowsAsync(rows, cancellationToken))
        {
            table ??= new CatalogTable((string)row[0], (string)row[1], (bool)row[8], []);
            if (row[2] is not string name)
            {
                continue;
            }

            var column = new RelationColumn(name, (uint)row[3], (int)row[4], (bool)row[6]);
            if ((bool)row[7])
            {
                table.Columns.Add((column, (bool)row[5]));
            }
            else
            {
                isKeyWhole &= !column.IsIdentity;
            }
        }

        // If a key column is not published, the other key columns are not unique, so the table counts as having no key.
        return isKeyWhole || table is null
            ? table
            : table with { Columns = [.. table.Columns.Select(c => (c.Column with { IsIdentity = false }, c.IsDropped))] };
    }

    private string[] LastKey(RelationMessage relation) =>
        _lastKeys.TryGetValue(relation.Id, out string[]? key) && key.All(name => relation.Columns.Any(c => c.Name == name)) ? key : [];

    private async Task<TableShape> ShapeAsync(NpgsqlConnection connection, RelationMessage relation, CancellationToken cancellationToken)
    {
        await _types.LoadAsync(connection, relation.Columns.Select(column => column.Type), cancellationToken);
        _lastKeys[relation.Id] = [.. relation.Columns.Where(column => column.IsIdentity).Select(column => column.Name)];
        var columns = relation.Columns.Select(c => new ColumnShape(c.Name, _types.Resolve(c.Type, c.Modifier, c.IsIdentity), c.IsIdentity));
        return new TableShape(relation.Id, relation.Schema, relation.Name, [.. columns]);
    }

    private sealed record CatalogTable(
        string Schema, string Name, bool IsIdentityFull, List<(RelationColumn Column, bool IsDropped)> Columns);
}

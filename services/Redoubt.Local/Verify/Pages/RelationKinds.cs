using Npgsql;
using Redoubt.Postgres.Queries;
using Redoubt.Wal;

namespace Redoubt.Local.Verify.Pages;

/// <summary>What the relations of a running cluster are, from its catalogs: which mask their pages need, and whether they are logged.</summary>
public sealed class RelationKinds
{
    private const uint FirstNormalObjectId = 16384;

    private const string Query =
        """
        SELECT CASE WHEN c.reltablespace = 0 THEN d.dattablespace ELSE c.reltablespace END,
               CASE WHEN c.reltablespace = 1664 THEN 0::oid ELSE d.oid END,
               pg_catalog.pg_relation_filenode(c.oid), c.relkind::text, c.relpersistence::text, coalesce(p.prosrc, '')::text,
               c.relname::text, coalesce(i.indisready, true), coalesce(s.seqincrement, 0), pg_catalog.format('%I.%I', n.nspname, c.relname)
        FROM pg_catalog.pg_class c JOIN pg_catalog.pg_database d ON d.datname = current_database()
             LEFT JOIN pg_catalog.pg_am a ON a.oid = c.relam LEFT JOIN pg_catalog.pg_proc p ON p.oid = a.amhandler
             LEFT JOIN pg_catalog.pg_index i ON i.indexrelid = c.oid LEFT JOIN pg_catalog.pg_sequence s ON s.seqrelid = c.oid
             JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
        WHERE pg_catalog.pg_relation_filenode(c.oid) IS NOT NULL
        """;

    private readonly Dictionary<RelFileLocator, RelationKind> _kinds = [];
    private readonly Dictionary<uint, RelationKind> _ofInitDb = [];

    /// <summary>Reads the catalogs of every database that takes connections.</summary>
    /// <param name="connectionString">Npgsql's connection string to a database, by its name.</param>
    /// <param name="first">A database that takes connections.</param>
    /// <param name="cancel">Ends it early.</param>
    public static async Task<RelationKinds> ReadAsync(Func<string, string> connectionString, string first, CancellationToken cancel)
    {
        var kinds = new RelationKinds();
        await using var connection = new NpgsqlConnection(connectionString(first));
        await connection.OpenAsync(cancel);
        const string Databases = "SELECT datname::text FROM pg_catalog.pg_database WHERE datallowconn";
        foreach (string database in await connection.TextsAsync(Databases, cancel))
        {
            await kinds.ReadDatabaseAsync(connectionString, database, cancel).ConfigureAwait(false);
        }

        return kinds;
    }

    /// <summary>All that the catalogs know, but for temporary relations.</summary>
    public IEnumerable<KeyValuePair<RelFileLocator, RelationKind>> All => _kinds;

    /// <summary>The relation's kind; null for a relation that no catalog read knows (of a database without connections, or leftover).</summary>
    public RelationKind? Find(in RelFileLocator rel) => _kinds.TryGetValue(rel, out var kind) ? kind : null;

    /// <summary>Also finds the catalogs of a database without connections, such as template0: initdb's numbers mean the same in all.</summary>
    public RelationKind? FindAnywhere(RelFileLocator rel) =>
        Find(rel) ?? (_ofInitDb.TryGetValue(rel.RelNumber, out var kind) ? kind : null);

    private async Task ReadDatabaseAsync(Func<string, string> connectionString, string database, CancellationToken cancel)
    {
        await using var connection = new NpgsqlConnection(connectionString(database));
        try
        {
            await connection.OpenAsync(cancel).ConfigureAwait(false);
        }
        catch (PostgresException)
        {
            // A database that an interrupted DROP left behind, or whose login trigger refuses: its files are compared all the same.
            return;
        }

        await using var command = new NpgsqlCommand(Query, connection);
        await using var reader = await command.ExecuteReaderAsync(cancel).ConfigureAwait(false);
        while (await reader.ReadAsync(cancel).ConfigureAwait(false))
        {
            if (reader.GetString(4) == "t")
            {
                continue;
            }

            // By the access method's handler: its name is the user's to choose.
            byte rmgr = (reader.GetString(3), reader.GetString(5)) switch
            {
                ("S", _) => RmgrId.Sequence,
                (_, "bthandler") => RmgrId.Btree,
                (_, "hashhandler") => RmgrId.Hash,
                (_, "ginhandler") => RmgrId.Gin,
                (_, "gisthandler") => RmgrId.Gist,
                (_, "spghandler") => RmgrId.SpGist,
                (_, "brinhandler") => RmgrId.Brin,
                (_, "heap_tableam_handler") or ("t", _) => RmgrId.Heap,
                _ => RmgrId.Generic,
            };
            var rel = new RelFileLocator(reader.GetFieldValue<uint>(0), reader.GetFieldValue<uint>(1), reader.GetFieldValue<uint>(2));
            _kinds[rel] = new RelationKind(rmgr, reader.GetString(4) == "p", reader.GetString(6))
            {
                IsIndex = reader.GetString(3) == "i",
                IsBuilt = reader.GetBoolean(7),
                Increment = reader.GetInt64(8),
                Database = database,
                QualifiedName = reader.GetString(9),
            };
            if (rel.RelNumber < FirstNormalObjectId)
            {
                _ofInitDb[rel.RelNumber] = _kinds[rel];
            }
        }
    }
}

/// <summary>What one relation is.</summary>
/// <param name="Rmgr">The resource manager whose mask its main fork needs.</param>
/// <param name="Logged">False for unlogged relations: only their init fork is in the log.</param>
/// <param name="Name">Its name, for messages.</param>
public readonly record struct RelationKind(byte Rmgr, bool Logged, string Name)
{
    internal bool IsIndex { get; init; }

    /// <summary>False for an index whose concurrent build is running or has failed.</summary>
    internal bool IsBuilt { get; init; }

    /// <summary>Of a sequence; 0 otherwise.</summary>
    internal long Increment { get; init; }

    /// <summary>The database whose catalog shows it.</summary>
    internal string Database { get; init; } = "";

    /// <summary>With its schema, quoted for SQL.</summary>
    internal string QualifiedName { get; init; } = "";
}

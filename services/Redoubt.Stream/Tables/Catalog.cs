using System.Globalization;
using System.Text;
using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Postgres;

namespace Redoubt.Streaming.Tables;

/// <summary>Reads tables and the publication from a server's catalogs, without a lock on any user's table.</summary>
internal static class Catalog
{
    private const string KeyColumns = "(i.indkey::int2[])[0:i.indnkeyatts - 1]";

    private const string KeyNames = $"""
        (SELECT string_agg(quote_ident(attname), ',' ORDER BY attname) FROM pg_attribute
          WHERE attrelid = c.oid AND attnum = ANY ({KeyColumns}))
        """;

    private const string AllNames =
        "SELECT concat(n.nspname, ' ', c.relname, ' ', string_agg(attname, ' ')) FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0";

    /// <summary>Looks through domains, arrays, composites and ranges. Without a key, the whole row identifies itself.</summary>
    private const string HasNamingKey = $"""
        EXISTS (
            WITH RECURSIVE used(type) AS (
                SELECT atttypid FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0
                   AND coalesce(attnum = ANY ({KeyColumns}), c.relreplident = 'f')
                UNION
                SELECT part.type FROM used JOIN pg_type t ON t.oid = used.type, LATERAL (
                    SELECT t.typbasetype UNION ALL SELECT t.typelem
                    UNION ALL SELECT atttypid FROM pg_attribute WHERE attrelid = t.typrelid AND attnum > 0
                    UNION ALL SELECT rngsubtype FROM pg_range WHERE t.oid IN (rngtypid, rngmultitypid)) part(type))
            SELECT FROM used JOIN pg_type t ON t.oid = used.type WHERE t.oid < 16384 AND (typname LIKE 'reg%' OR typname = 'aclitem'))
        """;

    /// <summary>All users' relations that a name could mean, or only the one with <paramref name="oid"/>.</summary>
    public static async Task<List<CatalogTable>> TablesAsync(
        NpgsqlConnection connection, StreamDefinition stream, CancellationToken cancellation, uint? oid = null)
    {
        // 17 publishes no generated column, and 18 no virtual one. Only 18 minds that with REPLICA IDENTITY FULL.
        bool publishesStored = connection.PostgreSqlVersion.Major >= 18;
        string sql = $"""
            SELECT c.oid::int8, {Transcoder.Name("n.nspname")}, {Transcoder.Name("c.relname")},
                   c.relkind::text, coalesce(h.inhparent::int8, 0), c.relpersistence = 'u',
                   EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e'),
                   c.relreplident = 'f' OR i.indexrelid IS NOT NULL,
                   EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND {(publishesStored
                       ? "attgenerated = 'v' AND c.relreplident = 'f'"
                       : $"attgenerated <> '' AND attnum = ANY ({KeyColumns})")}),
                   coalesce(r.oid::int8, 0),
                   {Transcoder.Name(stream.PublishViaPartitionRoot ? KeyNames : "NULL")},
                   encode({Transcoder.Name(Transcoder.EncodingOf(connection) == "UTF8" ? "NULL" : AllNames)}, 'hex'),
                   {HasNamingKey},
                   EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND contype = 'n' AND NOT convalidated
                              AND conkey && {KeyColumns})
              FROM pg_class c
              JOIN pg_namespace n ON n.oid = c.relnamespace
              LEFT JOIN pg_inherits h ON h.inhrelid = c.oid AND c.relispartition AND NOT h.inhdetachpending
              LEFT JOIN pg_index i ON i.indrelid = c.oid AND i.indisvalid AND i.indislive AND i.indimmediate
                   AND CASE c.relreplident WHEN 'i' THEN i.indisreplident WHEN 'n' THEN false ELSE i.indisprimary END
              LEFT JOIN pg_publication_rel r
                   ON r.prrelid = c.oid AND r.prpubid = (SELECT oid FROM pg_publication WHERE pubname = '{stream.Slot}')
             WHERE c.oid {(oid is null ? ">= 16384" : $"= {oid}")} AND c.relkind IN ('r', 'p', 'f', 'v', 'm') AND c.relpersistence <> 't'
               AND n.nspname NOT IN ('pg_catalog', 'information_schema')
             ORDER BY n.nspname, c.relname
            """;
        var transcoder = new Transcoder(connection);
        var tables = new List<CatalogTable>();
        foreach (string?[] row in await connection.QueryAsync(sql, cancellation))
        {
            tables.Add(new CatalogTable(Oid(row[0]), new(row[1]!, row[2]!))
            {
                Kind = row[3]![0],
                Parent = Oid(row[4]),
                IsUnlogged = row[5] == "t",
                IsOfExtension = row[6] == "t",
                HasIdentity = row[7] == "t",
                HasGeneratedIdentity = row[8] == "t",
                Membership = Oid(row[9]),
                Key = row[10],
                HasInvalidName = row[11] is { } names && !await transcoder.IsExactAsync(Convert.FromHexString(names), cancellation),
                HasNamingKey = row[12] == "t",
                HasNullableKey = row[13] == "t",
            });
        }

        return tables;
    }

    /// <summary>OID and <c>xmin</c> of the publication's row; null if there is none.</summary>
    public static Task<string?> PublicationAsync(NpgsqlConnection connection, StreamDefinition stream, CancellationToken cancellation) =>
        connection.ValueAsync($"SELECT concat(oid, '.', xmin) FROM pg_publication WHERE pubname = '{stream.Slot}'", cancellation);

    /// <summary>Whether the publication makes PostgreSQL refuse the updates or deletes of a table without a replica identity.</summary>
    public static async Task<bool> RestrictsAsync(NpgsqlConnection connection, StreamDefinition stream, CancellationToken cancellation) =>
        await connection.ValueAsync($"SELECT pubupdate OR pubdelete FROM pg_publication WHERE pubname = '{stream.Slot}'", cancellation)
            == "t";

    /// <summary>A replica's sessions outlast a rename of their database, and another database may have taken the name.</summary>
    /// <exception cref="StreamException">The session's database is not both the slot's and the one that the stream names.</exception>
    public static async Task RequireDatabaseAsync(NpgsqlConnection connection, StreamDefinition stream, CancellationToken cancellation)
    {
        // The name's bytes need not be valid in the database's encoding.
        string name = Convert.ToHexString(Encoding.UTF8.GetBytes(stream.Database)), sql = $"""
            SELECT replace(current_database(), chr(92), chr(92) || chr(92))::bytea = decode('{name}', 'hex')
               AND NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = '{stream.Slot}' AND database <> current_database())
            """;
        if (await connection.ValueAsync(sql, cancellation) != "t")
        {
            throw Failures.DatabaseRenamed(stream);
        }
    }

    public static StreamException PublicationChanged(StreamDefinition stream) => new(
        StreamReasons.SlotLost,
        $"Somebody has dropped or altered the publication {stream.Slot}, so changes may be missing; {Failures.BeginAgain}.");

    public static uint Oid(string? text) => uint.Parse(text!, CultureInfo.InvariantCulture);
}

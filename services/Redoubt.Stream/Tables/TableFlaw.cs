using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Tables;

/// <summary>Why a relation gets no snapshot.</summary>
/// <param name="Cause">Continues a sentence whose subject is the table.</param>
/// <param name="Remedy">An imperative; null: there is none but to leave it out.</param>
/// <param name="Reason">One of <see cref="StreamReasons"/>.</param>
internal sealed record TableFlaw(SqlTableName Table, string Cause, string? Remedy = null, string Reason = StreamReasons.TableUnsupported)
{
    /// <summary>A flaw only where consumers need the identity, so <see cref="Of"/> does not return it.</summary>
    public static TableFlaw NoIdentity(SqlTableName table) =>
        new(table, "has no replica identity", "give it a primary key or REPLICA IDENTITY FULL", StreamReasons.NoReplicaIdentity);

    /// <param name="owner">The table whose topic it goes to: itself, or its root.</param>
    /// <returns>Null if it can be published.</returns>
    public static TableFlaw? Of(CatalogTable table, CatalogTable owner) => table switch
    {
        { Kind: 'p' } => null,
        { Kind: 'v' or 'm' } => new(table.Name, "is a view, which has no changes of its own"),
        { Kind: 'f' } => new(table.Name, "is a foreign table, whose changes are not in the WAL"),
        { IsUnlogged: true } => new(table.Name, "is unlogged, so its changes are not in the WAL"),
        { HasGeneratedIdentity: true } => new(
            table.Name, "has a generated column in its replica identity that PostgreSQL cannot publish", "change the identity"),
        { HasNamingKey: true } => new(
            table.Name, "is identified by a value of regclass or a similar type, which a rename changes without an event",
            "give it a key of other types"),
        { HasNullableKey: true } => new(
            table.Name, "has a key column whose NOT NULL is NOT VALID, so rows may share a key", "validate that constraint"),
        { HasInvalidName: true } =>
            new(table.Name, "has a name, a schema or a column with no equivalent of its own in UTF-8", "rename that"),

        // Only the root's key is unique across its partitions.
        _ when table.Key != owner.Key => new(
            table.Name, "has another key than the partitioned table whose topic it shares", "give both the same key"),
        _ => null,
    };
}

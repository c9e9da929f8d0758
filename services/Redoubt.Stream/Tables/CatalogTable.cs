using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Tables;

/// <summary>The catalog facts that decide whether a stream can publish a user's relation.</summary>
internal sealed record CatalogTable(uint Oid, SqlTableName Name)
{
    /// <summary><c>relkind</c>: 'r' for a table, 'p' partitioned, 'f' foreign, 'v' a view and 'm' a materialized view.</summary>
    public char Kind { get; init; } = 'r';

    /// <summary>The OID of the partitioned table that this is a partition of, or 0.</summary>
    public uint Parent { get; init; }

    public bool IsUnlogged { get; init; }

    public bool IsOfExtension { get; init; }

    /// <summary>Its name, its schema's or a column's has no equivalent in UTF-8, so no statement of the stream can spell it.</summary>
    public bool HasInvalidName { get; init; }

    public bool HasIdentity { get; init; } = true;

    /// <summary>Its replica identity has a generated column that this PostgreSQL cannot publish.</summary>
    public bool HasGeneratedIdentity { get; init; }

    /// <summary>Its key has a type such as <c>regclass</c>, whose text changes when another object is renamed or dropped.</summary>
    public bool HasNamingKey { get; init; }

    /// <summary>The <c>NOT NULL</c> of a key column is not validated, so several rows may have the same key.</summary>
    public bool HasNullableKey { get; init; }

    /// <summary>The names of its key columns, sorted; null without a key. Only a stream with topics of partition roots reads it.</summary>
    public string? Key { get; init; }

    /// <summary>OID of its row in <c>pg_publication_rel</c> for the stream's publication; 0: it is not listed there.</summary>
    public uint Membership { get; init; }

    /// <summary>What it is called now, if the stream still knows it by its former <see cref="Name"/>; otherwise null.</summary>
    public SqlTableName? RenamedTo { get; init; }
}

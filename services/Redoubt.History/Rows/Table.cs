using Redoubt.History.Changes;

namespace Redoubt.History.Rows;

/// <summary>A table, materialized view, foreign table or sequence in one state.</summary>
/// <param name="Schema">Not quoted.</param>
/// <param name="Name">Not quoted.</param>
/// <param name="Kind"><c>relkind</c>: <c>r</c>, <c>p</c> (partitioned), <c>m</c>, <c>f</c> or <c>S</c>.</param>
internal sealed record Table(uint Oid, string Schema, string Name, char Kind)
{
    public string Sql => SqlText.Name(Schema, Name);

    /// <summary>The qualified name for messages, quoted only where SQL needs it. Control characters are not escaped.</summary>
    public required string Display { get; init; }

    /// <summary>Null for a partitioned or foreign table.</summary>
    public FileId? File { get; init; }

    /// <summary>An unlogged table writes no WAL, so it is empty in a past state.</summary>
    public bool IsUnlogged { get; init; }

    /// <summary>False for a materialized view <c>WITH NO DATA</c>.</summary>
    public bool IsPopulated { get; init; } = true;

    /// <summary>The OID of the root of its partition tree; its own OID if it is no partition.</summary>
    public uint Root { get; init; }

    /// <summary>The tables that it is a partition of or inherits from, directly.</summary>
    public IReadOnlyList<uint> Parents { get; init; } = [];

    public string? Extension { get; init; }

    /// <summary>The columns in the order of their numbers, including virtual ones and excluding dropped ones.</summary>
    public IReadOnlyList<Column> Columns { get; init; } = [];

    /// <summary>Column numbers of the primary key, or else of a unique index on NOT NULL columns. Empty without either.</summary>
    public IReadOnlyList<int> Key { get; init; } = [];

    /// <summary>Whether a past state has rows in the table's own file: it is a logged table or a populated materialized view.</summary>
    public bool HasRows => Kind is 'r' or 'm' && !IsUnlogged && IsPopulated;

    public Column? Column(int number) => Columns.FirstOrDefault(column => column.Number == number);
}

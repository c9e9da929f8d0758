namespace Redoubt.Streaming.Events;

/// <summary>A table as it was when the changes that follow were made.</summary>
/// <param name="ReplicaIdentity"><c>relreplident</c>: default, nothing, full or index.</param>
/// <param name="Columns">The published columns, in the table's order.</param>
internal sealed record RelationMessage(uint Id, string Schema, string Name, char ReplicaIdentity, IReadOnlyList<RelationColumn> Columns)
{
    /// <summary>OID of its primary key's constraint; 0: none. pgshim adds this and the next two (stream_output.c).</summary>
    public uint PrimaryKey { get; init; }

    /// <summary>For each name that the decoder was asked to watch, the OID of the table that had it; 0: none.</summary>
    public IReadOnlyList<uint> Holders { get; init; } = [];

    /// <summary>The partitioned tables that it was a partition of, from its parent upwards.</summary>
    public IReadOnlyList<NamedRelation> Ancestors { get; init; } = [];

    /// <summary>Whether the WAL identifies the row of an update or a delete.</summary>
    public bool HasIdentity => ReplicaIdentity == 'f' || Columns.Any(column => column.IsIdentity);

    public static RelationMessage Parse(ReadOnlySpan<byte> message)
    {
        var reader = new MessageReader(message, PgOutputKind.Relation);
        (uint id, string schema, string name) = (reader.ReadUInt32(), reader.ReadSchema(), reader.ReadName());
        char identity = (char)reader.ReadByte();
        if (identity is not ('d' or 'n' or 'f' or 'i'))
        {
            throw reader.Malformed("the replica identity is unknown");
        }

        List<RelationColumn> columns = [];
        for (int left = reader.ReadUInt16(); left > 0; left--)
        {
            bool isIdentity = (reader.ReadByte() & 1) != 0;
            columns.Add(new RelationColumn(reader.ReadName(), reader.ReadUInt32(), reader.ReadInt32(), isIdentity));
        }

        var relation = new RelationMessage(id, schema, name, identity, columns);
        if (reader.Offset == message.Length)
        {
            return relation;
        }

        uint primaryKey = reader.ReadUInt32();
        List<uint> holders = [];
        for (int left = reader.ReadUInt16(); left > 0; left--)
        {
            holders.Add(reader.ReadUInt32());
        }

        List<NamedRelation> ancestors = [];
        for (int left = reader.ReadUInt16(); left > 0; left--)
        {
            ancestors.Add(new NamedRelation(reader.ReadUInt32(), new(reader.ReadName(), reader.ReadName())));
        }

        reader.End();
        return relation with { PrimaryKey = primaryKey, Holders = holders, Ancestors = ancestors };
    }
}

namespace Redoubt.Streaming.Events;

/// <summary>A table as it was when the changes that follow were made.</summary>
/// <param name="Id">Its OID.</param>
/// <param name="Schema">Its schema.</param>
/// <param name="Name">Its name.</param>
/// <param name="ReplicaIdentity"><c>relreplident</c>: default, nothing, full or index.</param>
/// <param name="Columns">The published columns, in the table's order.</param>
internal sealed record RelationMessage(uint Id, string Schema, string Name, char ReplicaIdentity, IReadOnlyList<RelationColumn> Columns)
{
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

        reader.End();
        return new RelationMessage(id, schema, name, identity, columns);
    }
}

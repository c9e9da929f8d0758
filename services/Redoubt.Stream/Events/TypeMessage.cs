namespace Redoubt.Streaming.Events;

/// <summary>A type that is not built in, sent before a <see cref="RelationMessage"/> that uses it.</summary>
/// <param name="Schema">Its schema; for a domain, that of its base type.</param>
/// <param name="Name">Its name; for a domain, that of its base type.</param>
internal sealed record TypeMessage(uint Id, string Schema, string Name)
{
    public static TypeMessage Parse(ReadOnlySpan<byte> message)
    {
        var reader = new MessageReader(message, PgOutputKind.Type);
        var type = new TypeMessage(reader.ReadUInt32(), reader.ReadSchema(), reader.ReadName());
        reader.End();
        return type;
    }
}

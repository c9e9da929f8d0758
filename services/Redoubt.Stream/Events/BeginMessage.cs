namespace Redoubt.Streaming.Events;

/// <summary>The first message of a committed transaction.</summary>
/// <param name="CommitLsn">Where its commit record begins.</param>
/// <param name="CommitMicros">Its commit time, since 1970.</param>
internal readonly record struct BeginMessage(ulong CommitLsn, long CommitMicros, uint Xid)
{
    public static BeginMessage Parse(ReadOnlySpan<byte> message)
    {
        var reader = new MessageReader(message, PgOutputKind.Begin);
        var begin = new BeginMessage(reader.ReadUInt64(), reader.ReadUnixMicros(), reader.ReadUInt32());
        reader.End();
        return begin;
    }
}

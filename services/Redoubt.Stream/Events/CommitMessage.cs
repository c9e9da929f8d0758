namespace Redoubt.Streaming.Events;

/// <summary>The last message of a transaction.</summary>
/// <param name="CommitLsn">Where its commit record begins.</param>
/// <param name="CommitMicros">Its commit time, since 1970.</param>
internal readonly record struct CommitMessage(ulong CommitLsn, ulong EndLsn, long CommitMicros)
{
    public static CommitMessage Parse(ReadOnlySpan<byte> message)
    {
        var reader = new MessageReader(message, PgOutputKind.Commit);
        if (reader.ReadByte() != 0)
        {
            throw reader.Malformed("it has unknown flags");
        }

        var commit = new CommitMessage(reader.ReadUInt64(), reader.ReadUInt64(), reader.ReadUnixMicros());
        reader.End();
        return commit;
    }
}

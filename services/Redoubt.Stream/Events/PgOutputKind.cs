namespace Redoubt.Streaming.Events;

/// <summary>The first byte of a pgoutput message of protocol version 1 (<c>LogicalRepMsgType</c> in logicalproto.h).</summary>
internal enum PgOutputKind : byte
{
    Begin = (byte)'B',
    Commit = (byte)'C',
    Origin = (byte)'O',
    Relation = (byte)'R',
    Type = (byte)'Y',
    Insert = (byte)'I',
    Update = (byte)'U',
    Delete = (byte)'D',
    Truncate = (byte)'T',
    Message = (byte)'M',

    /// <summary>
    /// A message of version 2. PostgreSQL 18 sends it unasked for a rolled-back subtransaction of a large transaction, of which it has sent
    /// nothing.
    /// </summary>
    StreamAbort = (byte)'A',
}

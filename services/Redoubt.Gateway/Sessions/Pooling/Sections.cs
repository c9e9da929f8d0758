using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using Redoubt.Protocol.Tracing;
using Redoubt.Wal;

namespace Redoubt.Gateway.Sessions.Pooling;

/// <summary>
/// The parts of pgshim's reports and of handovers (pool/backend.c): a letter, a little-endian 32-bit length, and bytes. A report has only
/// those that have changed. What the gateway merely keeps and sends back is opaque to it.
/// </summary>
internal static class Sections
{
    /// <summary>Reports: the OIDs of the database and of the role that logged in.</summary>
    public const char Identity = 'I';

    /// <summary>Reports: what no handover can change, so that it is part of a pool's key.</summary>
    public const char Key = 'K';

    /// <summary>Reports: what pins the session, as the lines of <c>redoubt.session_state</c> that begin with <c>x</c>.</summary>
    public const char Obstacles = 'X';

    /// <summary>Reports: no other session may get the backend.</summary>
    public const char Private = 'R';

    /// <summary>Reports: <c>idle_session_timeout</c> in ms, and then <c>redoubt.replica_transactions</c>, in 4 bytes each.</summary>
    public const char Options = 'T';

    /// <summary>Reports: a name, a zero, the time of the preparation in 8 bytes, and a definition.</summary>
    public const char Prepared = '+';

    /// <summary>Reports: a statement was deallocated. It has a name and a zero.</summary>
    public const char Deallocated = '-';

    /// <summary>Reports: the handover has succeeded.</summary>
    public const char Confirmed = 'A';

    /// <summary>
    /// Reports: the end of the backend's last commit, the flushed end of the WAL, and whether that commit is new, in 8 bytes each.
    /// Handovers: the end of the session's last commit, unless that is known to be flushed.
    /// </summary>
    public const char Commit = 'C';

    /// <summary>Reports, also of a backend that is not pooled: a sampled commit. See <see cref="ReadTrace"/>.</summary>
    public const char Trace = 't';

    /// <summary>The line <c>g</c> of <c>redoubt.session_state</c>.</summary>
    public const char Generation = 'G';

    /// <summary>The definition of the unnamed statement; empty without one.</summary>
    public const char Unnamed = 'U';

    /// <summary>
    /// The sections that the gateway stores and sends back without parsing them, in a handover's order: defaults (D), settings (S),
    /// generation (G), parameters (P), sequences (Q), their reserved numbers (H), modules (M), and a digest of settings (F).
    /// </summary>
    public const string Kept = "DSGPQHMF";

    /// <summary>Handovers: the session has logged in after the backend's last handover with this section.</summary>
    public const char Newer = 'W';

    /// <summary>Handovers: an ID in 8 bytes, and a definition or a <see cref="StatementDirectory"/> for the library.</summary>
    public const char AddItem = 'l';

    /// <summary>Handovers: the ID of an item that leaves the library.</summary>
    public const char RemoveItem = 'x';

    /// <summary>Handovers: the ID of the session's directory.</summary>
    public const char Directory = 'm';

    /// <summary>Handovers: the session's process ID.</summary>
    public const char ProcessId = 'N';

    /// <summary>Handovers: empties the backend's library of definitions.</summary>
    public const char ClearLibrary = 'Z';

    private const int HeaderBytes = 5;

    /// <summary>Takes the first section off a body.</summary>
    /// <returns>False at the end.</returns>
    /// <exception cref="ProtocolViolationException">The body ends within a section.</exception>
    public static bool Take(scoped ref ReadOnlySpan<byte> body, out char tag, out ReadOnlySpan<byte> section)
    {
        tag = default;
        section = default;
        if (body.IsEmpty)
        {
            return false;
        }

        int length = body.Length < HeaderBytes ? -1 : BinaryPrimitives.ReadInt32LittleEndian(body[1..]);
        if (length < 0 || length > body.Length - HeaderBytes)
        {
            throw new ProtocolViolationException("the server sent a malformed report of the session's state");
        }

        tag = (char)body[0];
        section = body.Slice(HeaderBytes, length);
        body = body[(HeaderBytes + length)..];
        return true;
    }

    /// <summary>Reads the writer and the end of the commit record, in 8 bytes each, and the transaction ID.</summary>
    public static CommitTrace ReadTrace(ReadOnlySpan<byte> section) => new(
        BinaryPrimitives.ReadUInt64LittleEndian(section),
        new Lsn(BinaryPrimitives.ReadUInt64LittleEndian(section[sizeof(ulong)..])),
        BinaryPrimitives.ReadUInt32LittleEndian(section[(2 * sizeof(ulong))..]));

    /// <summary>Writes a section whose bytes come in two pieces.</summary>
    public static void Write(ArrayBufferWriter<byte> output, char tag, ReadOnlySpan<byte> first, ReadOnlySpan<byte> second = default)
    {
        int length = first.Length + second.Length;
        var space = output.GetSpan(HeaderBytes + length);
        space[0] = (byte)tag;
        BinaryPrimitives.WriteInt32LittleEndian(space[1..], length);
        first.CopyTo(space[HeaderBytes..]);
        second.CopyTo(space[(HeaderBytes + first.Length)..]);
        output.Advance(HeaderBytes + length);
    }
}

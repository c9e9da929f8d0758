using System.Buffers.Binary;

namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>A replica's verdict on a request, which pgshim sends before the ReadyForQuery (pool/reads.c).</summary>
/// <param name="Outcome">One of the constants; 0 without a verdict.</param>
/// <param name="Wanted">The session's <c>redoubt.read_consistency</c> now.</param>
/// <param name="Began">The start of the transaction, as PostgreSQL counts time.</param>
/// <param name="Proof">A signature of that start time, which the primary checks.</param>
/// <param name="Replayed">The request has seen no commit after this LSN.</param>
internal readonly record struct Verdict(char Outcome, Freshness Wanted, long Began, ulong Proof, ulong Replayed)
{
    public const char Accepted = 'A';
    public const char Behind = 'B';
    public const char Unsuitable = 'U';

    /// <summary>The session has made its consistency stricter than the floor that it was given.</summary>
    public const char TooRelaxed = 'C';

    private const int Bytes = 26;

    public static Verdict Parse(ReadOnlySpan<byte> body) => body.Length != Bytes ? default : new(
        (char)body[8],
        (Freshness)body[9],
        BinaryPrimitives.ReadInt64LittleEndian(body),
        BinaryPrimitives.ReadUInt64LittleEndian(body[10..]),
        BinaryPrimitives.ReadUInt64LittleEndian(body[18..]));
}

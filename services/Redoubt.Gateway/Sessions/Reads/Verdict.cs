using System.Buffers.Binary;

namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>What a replica's pgshim says of a request before its ReadyForQuery (session_reads.c).</summary>
/// <param name="Outcome">One of the constants; 0 without a verdict.</param>
/// <param name="Wanted">The session's <c>redoubt.read_consistency</c> now.</param>
/// <param name="Began">The start of the transaction, as PostgreSQL counts time.</param>
internal readonly record struct Verdict(char Outcome, Freshness Wanted, long Began)
{
    public const char Accepted = 'A';
    public const char Behind = 'B';
    public const char Unsuitable = 'U';

    /// <summary>The session has made its consistency stricter than the floor that it was given.</summary>
    public const char TooRelaxed = 'C';

    public static Verdict Parse(ReadOnlySpan<byte> body) => body is [_, _, _, _, _, _, _, _, var outcome, var wanted]
        ? new((char)outcome, (Freshness)wanted, BinaryPrimitives.ReadInt64LittleEndian(body))
        : default;
}

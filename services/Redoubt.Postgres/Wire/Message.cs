namespace Redoubt.Postgres.Wire;

/// <summary>A typed message of PostgreSQL's protocol.</summary>
/// <param name="Bytes">As on the wire: type, length and body.</param>
internal readonly record struct Message(byte[] Bytes)
{
    /// <summary>Bytes of type and length.</summary>
    public const int HeaderLength = 5;

    public char Type => (char)Bytes[0];

    public ReadOnlySpan<byte> Body => Bytes.AsSpan(HeaderLength);
}

using System.Text;

namespace Redoubt.Wal;

/// <summary>Decodes the text that a database has stored, without a server.</summary>
public static class ServerEncoding
{
    /// <summary>PG_SQL_ASCII, mb/pg_wchar.h. It declares no encoding, and neither do the shared catalogs.</summary>
    public const uint Undeclared = 0;

    private const uint Utf8 = 6, Latin1 = 8;

    private static readonly Encoding OnlyAscii =
        Encoding.GetEncoding("us-ascii", EncoderFallback.ReplacementFallback, new DecoderReplacementFallback("\uFFFD"));

    /// <summary>By <c>pg_database.encoding</c>. A byte that it cannot decode becomes U+FFFD.</summary>
    public static Encoding Of(uint encoding) => encoding switch
    {
        Undeclared or Utf8 => Encoding.UTF8,
        Latin1 => Encoding.Latin1,
        _ => OnlyAscii,
    };
}

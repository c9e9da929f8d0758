namespace Redoubt.Archive;

/// <summary>A log object as a listing shows it.</summary>
public readonly record struct ListedLog(LogObject Piece, long Length)
{
    private const int MostCompression = 32;

    /// <summary>Estimated bytes in memory. The LSN span alone would also count the log of other groups.</summary>
    public long Bytes => Math.Max(Length, (long)Math.Min(Piece.To - Piece.From, (ulong)Length * MostCompression));
}

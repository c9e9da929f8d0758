using System.Diagnostics;

namespace Redoubt.Migration.Logical;

/// <summary>How much of one database is copied, in bytes of the source's tables.</summary>
internal sealed class CopyProgress
{
    private readonly long _began = Stopwatch.GetTimestamp();
    private long _bytes;

    public long Bytes => Volatile.Read(ref _bytes);

    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);

    /// <summary>How long so many bytes take at the rate so far; null before there is a rate.</summary>
    public long? SecondsFor(long bytes) =>
        Bytes is > 0 and var done ? (long)Math.Ceiling(Stopwatch.GetElapsedTime(_began).TotalSeconds * Math.Max(0, bytes) / done) : null;
}

namespace Redoubt.Storage.LogFiles;

/// <summary>Sizes the files of a log that is usually tiny: they double while they fill quickly. Not thread-safe.</summary>
/// <param name="largest">Bytes of a file, at most; asked each time.</param>
internal sealed class LogGrowth(Func<int> largest, TimeProvider time)
{
    private static readonly TimeSpan Quickly = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Slowly = TimeSpan.FromSeconds(20);
    private long? _beganAt;

    /// <summary>Notes that a log file of the given size has begun.</summary>
    /// <returns>Bytes of the file to prepare meanwhile; null: none, and the smallest is made when it is needed.</returns>
    public int? SizeAfter(int size)
    {
        var lasted = _beganAt is { } at ? time.GetElapsedTime(at) : TimeSpan.MaxValue;
        _beganAt = time.GetTimestamp();
        return lasted > Slowly ? null : (int)Math.Min(lasted < Quickly ? 2L * size : size, largest());
    }
}

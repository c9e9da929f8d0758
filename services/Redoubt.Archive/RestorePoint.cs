namespace Redoubt.Archive;

/// <summary>A moment to which a volume can be made again.</summary>
/// <param name="At">Volume LSN, the end of a record: all up to here, and nothing after.</param>
/// <param name="Base">The newest base at or below it, of group 0.</param>
/// <param name="Time">When the newest transaction in it ended (<c>TimestampTz</c>).</param>
/// <param name="IsEnd">True: the archive ends here, and what was asked for comes later, or was the end.</param>
public sealed record RestorePoint(ulong At, BaseManifest Base, long Time, bool IsEnd)
{
    /// <summary>Why its base backup may have wrong rows, without a full stop; null: nothing speaks against it.</summary>
    public string? Warning { get; init; }
}

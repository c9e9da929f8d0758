using Redoubt.Control.Streams;
using Redoubt.Wal;

namespace Redoubt.Streaming.Progress;

/// <summary>How far a stream has come. It is committed with every batch of events.</summary>
internal sealed record StreamPosition
{
    /// <summary>Of all keys of the state.</summary>
    public const int CurrentFormat = 1;

    public int Format { get; init; } = CurrentFormat;

    /// <summary><see cref="StreamDefinition.Id"/>.</summary>
    public required Guid Stream { get; init; }

    /// <summary>The volume whose WAL <see cref="Lsn"/> is in.</summary>
    public required string Volume { get; init; }

    /// <summary>OID and <c>xmin</c> of the publication's row: any change of its name or options gives another.</summary>
    public required string Publication { get; init; }

    /// <summary>Every transaction whose commit record begins before it is in the destination.</summary>
    public required Lsn Lsn { get; init; }

    /// <summary>What is in the destination of the transaction whose commit record begins at <see cref="Lsn"/>; null: nothing.</summary>
    public ChangeCursor? Split { get; init; }

    /// <summary>The slot's latest restart LSN that was seen in storage. An older copy of the volume has an earlier one.</summary>
    public Lsn? SlotRestart { get; init; }

    /// <summary>Where the WAL ended when the volume was found to be an older copy. Its history is not the destination's.</summary>
    public Lsn? DivergedAt { get; init; }

    /// <exception cref="StreamException">The cluster runs on another volume, or on an older copy of this one.</exception>
    public void RequireVolume(string volume)
    {
        if (volume != Volume)
        {
            throw new StreamException(
                StreamReasons.VolumeChanged,
                $"The stream began on volume {Volume}, and the cluster now runs on {volume}, as after a restore; {Failures.BeginAgain}.");
        }

        if (DivergedAt is { } end)
        {
            throw new StreamException(
                StreamReasons.VolumeChanged,
                $"The cluster runs on an older copy of its volume, found at {end}, which lacks the WAL up to the stream's position {Lsn}; "
                + $"{Failures.BeginAgain}.");
        }
    }
}

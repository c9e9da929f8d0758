using Redoubt.Control.Streams;
using Redoubt.Wal;

namespace Redoubt.Streaming.Progress;

/// <summary>How far a stream has come. It is committed with every batch of events.</summary>
internal sealed record StreamPosition
{
    /// <summary>The highest <see cref="Format"/> that this release reads.</summary>
    public const int CurrentFormat = 3;

    /// <summary>The format of the whole state. Up to format 2, the stream got only the changes that its publication listed.</summary>
    public int Format { get; init; } = 1;

    /// <summary><see cref="StreamDefinition.Id"/>.</summary>
    public required Guid Stream { get; init; }

    /// <summary>The volume whose WAL <see cref="Lsn"/> is in.</summary>
    public required string Volume { get; init; }

    /// <summary>OID and <c>xmin</c> of the publication's row when the stream began.</summary>
    public required string Publication { get; init; }

    /// <summary>Every transaction whose commit record begins before it is in the destination.</summary>
    public required Lsn Lsn { get; init; }

    /// <summary>How much the destination has of the transaction that commits at <see cref="Lsn"/>; null if it has none of it.</summary>
    public ChangeCursor? Split { get; init; }

    /// <summary>
    /// Identifies the volume's history by one WAL record, which ends at or after every change and snapshot in the destination. The first
    /// position has none, because a volume that has the slot also has the WAL up to that position.
    /// </summary>
    public WalFingerprint? Fingerprint { get; init; }

    /// <summary>The <see cref="StreamDefinition.DecimalHandling"/> of the events so far.</summary>
    public string? DecimalHandling { get; init; }

    /// <summary>
    /// The <see cref="StreamDefinition.Tables"/> that are in effect; null: none yet. A table that the user adds to the list begins with its
    /// snapshot. A table that newly matches the list begins with its first change.
    /// </summary>
    public IReadOnlyList<string>? Scope { get; init; }

    /// <summary>Records the options that can never change in a new stream's position.</summary>
    public StreamPosition WithOptionsOf(StreamDefinition stream) =>
        this with { DecimalHandling = stream.DecimalHandling, Format = CurrentFormat };

    /// <param name="publication">As <see cref="Publication"/>; null: there is none.</param>
    public bool IsOf(string? publication) =>
        Format < CurrentFormat ? publication == Publication : publication?.Split('.')[0] == Publication.Split('.')[0];

    /// <summary>Fails if the stream began with other options, as under an operator that did not know them.</summary>
    public void RequireOptionsOf(StreamDefinition stream)
    {
        if (stream.DecimalHandling != DecimalHandling)
        {
            throw new StreamException(
                StreamReasons.DestinationRefused,
                $"The stream began with the decimal handling {DecimalHandling ?? DecimalHandlings.Precise}, and is now given "
                + $"{stream.DecimalHandling ?? DecimalHandlings.Precise}; upgrade the operator if it is of 0.2.0, or "
                + $"{Failures.BeginAgain}.");
        }
    }

    public void RequireVolume(string volume)
    {
        if (volume != Volume)
        {
            throw new StreamException(
                StreamReasons.VolumeChanged,
                $"The stream began on volume {Volume}, and the cluster now runs on {volume}, as after a restore; {Failures.BeginAgain}.");
        }
    }
}

using Redoubt.Control.Streams;
using Redoubt.Wal;

namespace Redoubt.Streaming.Progress;

/// <summary>How far a stream has come. It is committed with every batch of events.</summary>
internal sealed record StreamPosition
{
    /// <summary>The highest <see cref="Format"/> that this release reads.</summary>
    public const int CurrentFormat = 2;

    /// <summary>Of all keys of the state: the lowest whose readers know all that it uses (decision 0167).</summary>
    public int Format { get; init; } = 1;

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

    /// <summary>
    /// A record that ends at or after all WAL that the destination has something of, by a change or by a snapshot. Null at first: a
    /// volume that has the slot has the WAL up to there.
    /// </summary>
    public WalFingerprint? Fingerprint { get; init; }

    /// <summary>The <see cref="StreamDefinition.DecimalHandling"/> of the events so far. It needs format 2.</summary>
    public string? DecimalHandling { get; init; }

    /// <summary>Of a new stream: this position with the options that can never change.</summary>
    public StreamPosition WithOptionsOf(StreamDefinition stream) =>
        this with { DecimalHandling = stream.DecimalHandling, Format = stream.DecimalHandling is null ? 1 : 2 };

    /// <summary>Of a state that gets entries with a <see cref="TableState.Root"/>. Release 0.2.0 has one entry for a topic.</summary>
    public StreamPosition WithPartitions() => this with { Format = Math.Max(Format, 2) };

    /// <exception cref="StreamException">The stream began with other options, as under an operator that did not know them.</exception>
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

    /// <exception cref="StreamException">The cluster runs on another volume.</exception>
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

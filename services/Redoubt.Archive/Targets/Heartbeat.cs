namespace Redoubt.Archive.Targets;

/// <summary>
/// The object <c>heartbeat</c> of a volume's archive, which is overwritten while no transaction ends. It tells a quiet cluster from an
/// archive that has stopped (docs/decisions/0121).
/// </summary>
/// <param name="Time">Every transaction that was acknowledged by then ends at or below <paramref name="LogEnd"/>.</param>
/// <param name="LogEnd">A position in the log of group 0.</param>
/// <param name="Next">When the next one is due; <paramref name="Time"/> when the writer has stopped.</param>
/// <param name="Format">The object's format. An object of another format is ignored.</param>
public sealed record Heartbeat(DateTimeOffset Time, ulong LogEnd, DateTimeOffset Next, int Format = 1)
{
    internal const string Name = "heartbeat";

    /// <summary>The longest time from one to the next.</summary>
    public static TimeSpan LongestInterval { get; } = TimeSpan.FromSeconds(30);

    /// <summary>Returns null if there is no readable heartbeat.</summary>
    public static async Task<Heartbeat?> ReadAsync(VolumeArchive archive, CancellationToken cancellation) =>
        await archive.ReadNoteAsync(Name, NoteJson.Default.Heartbeat, cancellation).ConfigureAwait(false) is { Format: 1 } found
            ? found
            : null;

    public Task WriteAsync(VolumeArchive archive, CancellationToken cancellation) =>
        archive.PutNoteAsync(Name, this, NoteJson.Default.Heartbeat, cancellation);
}

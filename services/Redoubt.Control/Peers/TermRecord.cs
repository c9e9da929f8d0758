using System.Text.Json;
using System.Text.Json.Serialization;
using Redoubt.Wal;

namespace Redoubt.Control.Peers;

/// <summary>
/// Records which volume of two peer clusters takes writes from an LSN on. The record travels in the WAL as a <see cref="KeptFile"/>, so
/// both clusters have it at the same LSN. A volume that the record does not name, such as a clone or a branch, ignores it
/// (docs/decisions/0286).
/// </summary>
/// <param name="Term">The number of the period for which one cluster is the primary. It rises with each change of the primary. The first
/// term has no record in the WAL.</param>
/// <param name="Primary">The id of the volume that takes writes in this term.</param>
/// <param name="Standbys">The ids of the volumes that may take no writes. The previous primary comes first.</param>
public sealed record TermRecord(
    [property: JsonPropertyName("term")] long Term,
    [property: JsonPropertyName("primary")] string Primary,
    [property: JsonPropertyName("standbys")] IReadOnlyList<string> Standbys,
    [property: JsonPropertyName("format")] int Format = 1)
{
    internal const string Path = KeptFile.Statistics + ".term";
    internal const long First = 1;

    private const int MostStandbys = 32;

    /// <summary>
    /// The LSN at which the WAL that both clusters share ends. Null: the record is in no WAL, and only tells a new standby who its primary
    /// is.
    /// </summary>
    [JsonPropertyName("lsn")] public string? Lsn { get; init; }

    /// <summary>
    /// True after a forced promotion: the previous primary has not handed over, and may have WAL after <see cref="Lsn"/>.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    [JsonPropertyName("forced")] public bool Forced { get; init; }

    /// <summary>If the database is a restored copy in this term, its copy id; otherwise null.</summary>
    [JsonPropertyName("copyId")] public string? CopyId { get; init; }

    /// <exception cref="InvalidOperationException">The record is damaged, or was written by a newer release.</exception>
    internal static TermRecord Parse(ReadOnlySpan<byte> contents) =>
        PeerJson.TryParse(contents, PeerJson.Default.TermRecord) is { } record && record.IsValid() ? record
        : throw new InvalidOperationException($"The volume's {Path} has a format that this release does not know; use a newer release.");

    /// <summary>Parses the term record among a volume's files; null if there is none.</summary>
    /// <inheritdoc cref="Parse"/>
    internal static TermRecord? Find(IEnumerable<(string Path, ReadOnlyMemory<byte> Contents)> files) =>
        files.FirstOrDefault(file => file.Path == Path).Contents is { IsEmpty: false } contents ? Parse(contents.Span) : null;

    /// <summary>
    /// The newest of the records that name a volume. Within one term, a forced promotion outranks the handover that it did not wait for,
    /// and a record in the WAL outranks one that is not.
    /// </summary>
    internal static TermRecord? NewestOf(string volume, params TermRecord?[] records) => records.OfType<TermRecord>()
        .Where(record => (record.Primary == volume && record.Lsn is not null) || record.Demotes(volume))
        .MaxBy(record => (record.Term, record.Forced, record.Lsn is not null));

    /// <summary>
    /// The standbys of the term in which <paramref name="next"/> takes over from <paramref name="former"/>: the former primary, followed by
    /// the earlier standbys, without the new primary.
    /// </summary>
    internal static string[] StandbysAfter(TermRecord? last, string former, string next) =>
        [.. (last?.Standbys ?? []).Prepend(former).Except([next]).Take(MostStandbys)];

    internal bool IsValid() => this is { Format: 1, Term: >= First, Primary: not null, Standbys.Count: > 0 } && !Demotes(Primary)
        && (Lsn is null || Wal.Lsn.TryParse(Lsn, out _)) && (CopyId is null || Guid.TryParse(CopyId, out _));

    internal bool Demotes(string volume) => Standbys.Contains(volume);

    /// <summary>The other volume of the pair. While <paramref name="volume"/> is a standby, it reads that volume's archive.</summary>
    internal string PeerOf(string volume) => Primary == volume ? Standbys[0] : Primary;

    /// <summary>Whether both records describe the same change of the primary. The standbys and the copy id are not compared.</summary>
    internal bool Is(TermRecord? other) => (Term, Primary, Lsn, Forced) == (other?.Term, other?.Primary, other?.Lsn, other?.Forced);

    internal byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, PeerJson.Default.TermRecord);
}

using System.Text.Json;
using System.Text.Json.Serialization;
using Redoubt.Wal;

namespace Redoubt.Control.Peers;

/// <summary>
/// Records which volume of two peer clusters takes writes from an LSN on. It is a <see cref="KeptFile"/>, so both have it at the same LSN.
/// A volume that it does not name, such as a clone or a branch, ignores it (docs/decisions/0286).
/// </summary>
/// <param name="Term">Rises with each change of the primary. The first term has no record in the WAL.</param>
/// <param name="Standbys">The volumes that may take no writes, the last primary first.</param>
public sealed record TermRecord(
    [property: JsonPropertyName("term")] long Term,
    [property: JsonPropertyName("primary")] string Primary,
    [property: JsonPropertyName("standbys")] IReadOnlyList<string> Standbys,
    [property: JsonPropertyName("format")] int Format = 1)
{
    internal const string Path = KeptFile.Statistics + ".term";
    internal const long First = 1;

    private const int MostStandbys = 32;

    /// <summary>Where the WAL that both share ends. Null: the record is in no WAL, and only names the primary of a new standby.</summary>
    [JsonPropertyName("lsn")] public string? Lsn { get; init; }

    /// <summary>The last primary has not handed over, and may have WAL after <see cref="Lsn"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    [JsonPropertyName("forced")] public bool Forced { get; init; }

    /// <summary>The id of the restored copy that the database is in this term; null: it is none.</summary>
    [JsonPropertyName("copyId")] public string? CopyId { get; init; }

    /// <exception cref="InvalidOperationException">It is damaged, or of a newer release.</exception>
    internal static TermRecord Parse(ReadOnlySpan<byte> contents) =>
        PeerJson.TryParse(contents, PeerJson.Default.TermRecord) is { } record && record.IsValid() ? record
        : throw new InvalidOperationException($"The volume's {Path} has a format that this release does not know; use a newer release.");

    /// <inheritdoc cref="Parse"/>
    internal static TermRecord? Find(IEnumerable<(string Path, ReadOnlyMemory<byte> Contents)> files) =>
        files.FirstOrDefault(file => file.Path == Path).Contents is { IsEmpty: false } contents ? Parse(contents.Span) : null;

    /// <summary>The newest record that names a volume. A forced promotion outranks the handover that it has not waited for.</summary>
    internal static TermRecord? NewestOf(string volume, params TermRecord?[] records) => records.OfType<TermRecord>()
        .Where(record => (record.Primary == volume && record.Lsn is not null) || record.Demotes(volume))
        .MaxBy(record => (record.Term, record.Forced, record.Lsn is not null));

    /// <summary>The standbys of a term in which one volume follows another as the primary.</summary>
    internal static string[] StandbysAfter(TermRecord? last, string former, string next) =>
        [.. (last?.Standbys ?? []).Prepend(former).Except([next]).Take(MostStandbys)];

    internal bool IsValid() => this is { Format: 1, Term: >= First, Primary: not null, Standbys.Count: > 0 } && !Demotes(Primary)
        && (Lsn is null || Wal.Lsn.TryParse(Lsn, out _)) && (CopyId is null || Guid.TryParse(CopyId, out _));

    internal bool Demotes(string volume) => Standbys.Contains(volume);

    /// <summary>The volume whose archive a named one reads while it is a standby.</summary>
    internal string PeerOf(string volume) => Primary == volume ? Standbys[0] : Primary;

    internal bool Is(TermRecord? other) => (Term, Primary, Lsn, Forced) == (other?.Term, other?.Primary, other?.Lsn, other?.Forced);

    internal byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, PeerJson.Default.TermRecord);
}

using System.Text.Json.Serialization;

namespace Redoubt.Control.Restores;

/// <summary>A recovery target in an archive.</summary>
/// <param name="Url">URL of the object store.</param>
/// <param name="KeyFile">File with the encryption key; null when the archive is not encrypted.</param>
/// <param name="Base">LSN of the base backup to begin with.</param>
/// <param name="At">LSN up to which WAL is applied: the end of a record.</param>
public sealed record ArchivePoint(
    string Url, [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? KeyFile, ulong Base, ulong At);

using System.Globalization;

namespace Redoubt.Archive.Bases;

/// <summary>
/// Ids of the objects of base backups in format 4: the hash of the contents, and the LSN of the base backup that first stored them.
/// A later base backup therefore never makes up a name that retention may be deleting. In format 3 an id is only the hash.
/// </summary>
internal static class PartId
{
    private const int HashLength = 32, LsnLength = 16;

    public static string Of(string hash, ulong at) => string.Create(CultureInfo.InvariantCulture, $"{hash}-{at:x16}");

    /// <returns>Null: the id is not of format 4.</returns>
    public static ulong? Lsn(string id) => id.Length == HashLength + 1 + LsnLength && id[HashLength] == '-'
        && ulong.TryParse(id.AsSpan(HashLength + 1), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong at)
            ? at
            : null;

    public static string Hash(string id) => Lsn(id) is null ? id : id[..HashLength];

    /// <summary>Releases up to 0.3.0 do not know this folder, so their retention deletes nothing in it.</summary>
    public static string Folder(int group) => FormattableString.Invariant($"packs/{group}/");
}

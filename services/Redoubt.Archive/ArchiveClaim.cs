using System.Globalization;

namespace Redoubt.Archive;

/// <summary>
/// An empty object that a writer stores before it adds anything under an epoch. It ties the archive to one history of the volume, because
/// only the disks of that history have its token (docs/decisions/0225).
/// </summary>
/// <param name="Sequence">Higher than that of every claim that the writer has seen.</param>
/// <param name="Epoch">The epoch of the newest truncation that the writer knew.</param>
/// <param name="Token">A random number that identifies the claim. The storage copies keep it on their disks.</param>
/// <param name="From">The volume LSN at which the group's archive ended when the claim was made.</param>
internal sealed record ArchiveClaim(int Group, ulong Sequence, ulong Epoch, ulong Token, ulong From)
{
    public string Name => string.Create(CultureInfo.InvariantCulture, $"{Folder(Group)}{Sequence:x16}-{Epoch:x16}-{Token:x16}-{From:x16}");

    /// <summary>Lists a group's claims, oldest first. Claims in a cold tier are included, because all fields are in the name.</summary>
    public static async Task<List<ArchiveClaim>> ListAsync(VolumeArchive archive, int group, CancellationToken cancellation)
    {
        var claims = new List<ArchiveClaim>();
        await foreach (var found in archive.ListAsync(Folder(group), cancellation).ConfigureAwait(false))
        {
            ulong?[] fields = [.. found.Name[Folder(group).Length..].Split('-').Select(Number)];
            if (fields is [{ } sequence, { } epoch, { } token, { } from])
            {
                claims.Add(new ArchiveClaim(group, sequence, epoch, token, from));
            }
        }

        return claims;
    }

    public Task WriteAsync(VolumeArchive archive, CancellationToken cancellation) => archive.PutEmptyAsync(Name, cancellation);

    /// <summary>Makes the claim's writer check for a newer claim before each upload. The name still proves its history.</summary>
    public Task FenceAsync(VolumeArchive archive, CancellationToken cancellation) =>
        archive.PutAsync(Name, "fenced"u8.ToArray(), cancellation);

    /// <summary>Whether the claim is stored and no newer claim has fenced it. Takes one read.</summary>
    public async Task<bool> IsInForceAsync(VolumeArchive archive, CancellationToken cancellation)
    {
        try
        {
            return (await archive.ReadObjectAsync(Name, cancellation).ConfigureAwait(false)).IsEmpty;
        }
        catch (ArchiveException)
        {
            return false;
        }
    }

    /// <remarks>The <c>1-</c> is the format version of the names.</remarks>
    private static string Folder(int group) => FormattableString.Invariant($"claim/{group}/1-");

    private static ulong? Number(string field) =>
        ulong.TryParse(field, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong number) ? number : null;
}

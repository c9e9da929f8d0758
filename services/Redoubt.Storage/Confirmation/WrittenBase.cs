using Redoubt.Archive;
using Redoubt.Storage.Pages;

namespace Redoubt.Storage.Confirmation;

/// <summary>A base backup whose objects are stored, and whose manifest is not.</summary>
/// <param name="Manifest">In format 4.</param>
/// <param name="Pin">Id of the snapshot that holds its LSN.</param>
/// <param name="Since">LSN of the confirmed base backup that it builds on; null: there is none, and everything is compared.</param>
/// <param name="Ranges">What its writer has read.</param>
/// <param name="Made">Ids of the objects that its writer has made.</param>
/// <param name="Uploaded">Those among them that the store did not have.</param>
/// <param name="Rows">Sum of <see cref="Digests.OfRow"/>.</param>
internal sealed record WrittenBase(
    BaseManifest Manifest, string Pin, ulong? Since, IReadOnlyList<KeyRange> Ranges, IReadOnlySet<string> Made,
    IReadOnlySet<string> Uploaded, ulong Rows);

using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages.Bases;

/// <summary>A base as one <see cref="PageView"/> sees it. No member waits for the network.</summary>
internal interface IBaseView : IDisposable
{
    /// <summary>The store's changes up to this LSN come from the base's WAL, which has this major version.</summary>
    (ulong End, PgVersion Version) SharedLog => default;

    /// <summary>Makes the base's version of a page.</summary>
    /// <param name="reader">Keeps the buffers for reads in a parent from one view to the next.</param>
    /// <param name="page">Gets the 8192 bytes if the answer is <see cref="PageAnswer.Page"/>.</param>
    BasePage Read(in PageKey key, ref PageReader? reader, Span<byte> page);

    /// <summary>The same for <see cref="PageReader.TryReadOn"/>; null when the page needs <see cref="Read"/>.</summary>
    BasePage? TryReadOn(in PageKey key, ref PageReader? reader, bool isThere, Span<byte> page) => Read(key, ref reader, page);

    bool HasVersion(in PageKey key);

    PageKey? FirstPage(KeyRange range, out bool isOld);

    void Require(Partitions listed);
}

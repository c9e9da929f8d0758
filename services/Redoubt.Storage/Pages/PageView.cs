using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Rocks;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>The pages of a store as they are at one moment: their rows, and the cuts that hide some of them. Dispose it soon.</summary>
internal readonly struct PageView : IDisposable
{
    private readonly CutTable _cuts;

    /// <param name="store">The store.</param>
    /// <param name="scan">A pass over much, which should not push out of the cache what is read often.</param>
    /// <param name="walk">Only keys are wanted: large values are empty.</param>
    /// <param name="fetched">What the reader has fetched from a remote base.</param>
    public PageView(PageStore store, bool scan = false, bool walk = false, FetchedPages? fetched = null)
    {
        // The cuts first: a cut is removed only after the rows that it hides, and after a remote base has ended.
        _cuts = store.Cuts;

        // The base before the rows: it calls a page copied only after that page is written.
        Base = store.Base.View(scan, walk, fetched);
        Rows = walk ? store.NewWalk() : store.NewIterator(scan);
        Held = store.Held.Now;
    }

    /// <summary>A cursor over all rows of this store, hidden ones too. What reads a page moves it.</summary>
    public Iterator Rows { get; }

    /// <summary>The partitions whose rows are all in this view.</summary>
    public Partitions Held { get; }

    /// <summary>What lies under the rows.</summary>
    public IBaseView Base { get; }

    /// <inheritdoc cref="CutTable.Floor"/>
    public ulong Floor(in PageKey key, ulong readPoint) => _cuts.Floor(key, readPoint);

    /// <summary>Comes before a page is read: one that is not held has no rows, and would be taken for zeros.</summary>
    /// <exception cref="SegmentNotReadyException">It is not held.</exception>
    public void Require(in PageKey key)
    {
        if (!Held.Holds(key))
        {
            throw HeldPartitions.Refusal(Held, key);
        }
    }

    /// <summary>Comes before pages are listed. The list may also have pages of other partitions, which the caller leaves out.</summary>
    /// <exception cref="SegmentNotReadyException">This store, or an ancestor, lacks some of them.</exception>
    public void Require(Partitions listed)
    {
        if (!Held.Covers(listed))
        {
            throw HeldPartitions.Refusal(Held, listed);
        }

        Base.Require(listed);
    }

    /// <summary>The first page of a range that has rows or is in the base; null: there is none.</summary>
    /// <param name="range">The keys.</param>
    /// <param name="readPoint">R.</param>
    /// <param name="isOld">False when all of its rows are newer than R, and the ancestors' newer than their pins: it has no version.</param>
    /// <exception cref="SegmentNotReadyException">The parent cannot be read now, or the answer needs a remote base.</exception>
    public PageKey? FirstPage(KeyRange range, ulong readPoint, out bool isOld)
    {
        var own = FirstOwnPage(range);
        isOld = own is not null && StoreKeys.PageLsn(Rows.GetKeySpan()) <= readPoint;
        if (Base.FirstPage(own is { } key ? range with { End = KeyRange.Next(key) } : range, out bool wasOld) is not { } inherited)
        {
            return own;
        }

        isOld = wasOld || (isOld && own == inherited);
        return inherited;
    }

    /// <summary>As <see cref="FirstPage"/>, but after a key; null: from the beginning.</summary>
    public PageKey? NextPage(PageKey? after, ulong readPoint, out bool isOld) => FirstPage(KeyRange.All.Past(after), readPoint, out isOld);

    /// <summary>The first page of a range that has rows in this store, whatever its base has.</summary>
    public PageKey? FirstOwnPage(KeyRange range)
    {
        Span<byte> seek = stackalloc byte[StoreKeys.PageLength];
        StoreKeys.WritePage(seek, range.First, 0, 0);
        Rows.Seek((ReadOnlySpan<byte>)seek);
        return IsAt([StoreKeys.Page]) && PageKey.Read(Rows.GetKeySpan()[1..]) is var key && range.Contains(key) ? key : null;
    }

    /// <summary>Whether a read of the page finds a version; the page is not made.</summary>
    /// <exception cref="SegmentNotReadyException">The parent cannot be read now, or the answer needs a remote base.</exception>
    public bool HasVersion(in PageKey key, ulong readPoint)
    {
        Span<byte> newest = stackalloc byte[StoreKeys.PageLength];
        StoreKeys.WritePage(newest, key, readPoint, StoreKeys.AfterAll);
        Rows.SeekForPrev((ReadOnlySpan<byte>)newest);
        ulong floor = Floor(key, readPoint);
        if (IsAt(newest[..StoreKeys.PagePrefix]) && StoreKeys.PageLsn(Rows.GetKeySpan()) > floor)
        {
            return true;
        }

        return floor == 0 && Base.HasVersion(key);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Rows.Dispose();
        Base.Dispose();
    }

    private bool IsAt(ReadOnlySpan<byte> prefix)
    {
        if (!Rows.Valid())
        {
            PageStore.Check(Rows);
            return false;
        }

        return Rows.GetKeySpan().StartsWith(prefix);
    }
}

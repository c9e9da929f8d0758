using Redoubt.Protocol;
using Redoubt.Storage.Chain;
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
    public PageView(PageStore store, bool scan = false, bool walk = false)
    {
        Parent = store.Parent is { } parent ? new ParentView(parent, store.ParentAt, scan, walk) : null;

        // The cuts first: collecting removes rows before it removes the cut that hides them.
        _cuts = store.Cuts;
        Rows = walk ? store.NewWalk() : store.NewIterator(scan);
        Held = store.Held.Now;
    }

    /// <summary>A cursor over all rows of this store, hidden ones too. What reads a page moves it.</summary>
    public Iterator Rows { get; }

    /// <summary>The partitions whose rows are all in this view.</summary>
    public Partitions Held { get; }

    /// <summary>Null: the store is no branch's.</summary>
    public ParentView? Parent { get; }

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

        Parent?.Open().View.Require(listed);
    }

    /// <summary>The first page at or after a key that has rows, here or in an ancestor; null: there is none.</summary>
    /// <param name="from">The key.</param>
    /// <param name="readPoint">R.</param>
    /// <param name="isOld">False when all of its rows are newer than R, and the ancestors' newer than their pins: it has no version.</param>
    /// <exception cref="SegmentNotReadyException">The parent cannot be read now.</exception>
    public PageKey? FirstPage(in PageKey from, ulong readPoint, out bool isOld)
    {
        Span<byte> seek = stackalloc byte[StoreKeys.PageLength];
        StoreKeys.WritePage(seek, from, 0, 0);
        Rows.Seek((ReadOnlySpan<byte>)seek);
        PageKey? own = IsAt([StoreKeys.Page]) ? PageKey.Read(Rows.GetKeySpan()[1..]) : null;
        isOld = own is not null && StoreKeys.PageLsn(Rows.GetKeySpan()) <= readPoint;
        if (Parent is null)
        {
            return own;
        }

        var (view, at) = Parent.Open();
        try
        {
            if (view.FirstPage(from, at, out bool wasOld) is not { } inherited || own?.CompareTo(inherited) < 0)
            {
                return own;
            }

            isOld = wasOld || (isOld && own == inherited);
            return inherited;
        }
        catch (StoreCorruptException e)
        {
            throw Parent.Blame(null, e);
        }
    }

    /// <summary>As <see cref="FirstPage"/>, but after a key; null: from the beginning.</summary>
    public PageKey? NextPage(PageKey? after, ulong readPoint, out bool isOld) => FirstPage(
        after is not { } key ? default
        : key.Block < uint.MaxValue ? key with { Block = key.Block + 1 }
        : key with { Fork = key.Fork + 1, Block = 0 },
        readPoint,
        out isOld);

    /// <summary>Whether a read of the page finds a version; the page is not made.</summary>
    /// <exception cref="SegmentNotReadyException">The parent cannot be read now.</exception>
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

        if (Parent is null || floor != 0)
        {
            return false;
        }

        var (view, at) = Parent.Open();
        try
        {
            return view.HasVersion(key, at);
        }
        catch (StoreCorruptException e)
        {
            throw Parent.Blame(null, e);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Rows.Dispose();
        Parent?.Dispose();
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

using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>Makes pages out of images and changes. Keeps its buffers; one at a time per instance.</summary>
/// <remarks>A chain without an image, a first change or a cut at its beginning goes on in the store's base.
/// Each change is redone by the major version whose WAL it came from.</remarks>
internal sealed class PageReader(PgVersion version)
{
    // Beyond these, seeking a page's newest version costs less than passing its old ones.
    private const int MostRowsPassed = 24;
    private const int MostBytesPassed = 24 << 10;

    /// <summary>So many pages that each follow the one before are a scan.</summary>
    private const int ScanAfter = 3;

    private readonly List<(int Offset, int Length, ulong Lsn)> _changes = [];
    private byte[] _bytes = new byte[16 << 10];
    private int _used;
    private (int Offset, int Length) _image;

    /// <summary>The page after the last one that was read, and how many have followed each other up to it.</summary>
    private PageKey _next;
    private int _followed;

    /// <summary>The rows so far need no earlier page.</summary>
    private bool _hasBase;

    /// <summary>Reads in the parent of a branch.</summary>
    private PageReader? _parent;
    private BasePage _inherited;

    /// <summary>The last call left the parent's iterator at the next page's first row.</summary>
    private bool _isParentThere;

    /// <summary>Changes in the store's own rows that the last <see cref="Read"/> applied.</summary>
    public int ChainLength { get; private set; }

    /// <summary>LSN of the version that the last <see cref="Read"/> made; 0 for none.</summary>
    public ulong VersionLsn { get; private set; }

    /// <summary>True when the last <see cref="Read"/> found a row at all.</summary>
    public bool HasRows { get; private set; }

    /// <summary>The page of the last read, if it is stored packed and has not changed since; otherwise empty.</summary>
    public ReadOnlyMemory<byte> StoredPacked =>
        ChainLength > 0 ? default
        : _inherited.Answer == PageAnswer.Page ? _inherited.Packed
        : _image.Length < PackedPage.MostBytes ? _bytes.AsMemory(_image.Offset, _image.Length) : default;

    /// <summary>As <see cref="Find"/>, for a caller that cannot fetch from a remote base.</summary>
    /// <returns>False when there is no version.</returns>
    /// <exception cref="NeedsBaseException">The page needs that base.</exception>
    public bool Read(in PageView view, in PageKey key, ulong readPoint, Span<byte> page) => Find(view, key, readPoint, page) switch
    {
        PageAnswer.NeedsBase => throw new NeedsBaseException(KeyRange.From(key, 1)),
        var answer => answer == PageAnswer.Page,
    };

    /// <summary>Makes the newest version at or below <paramref name="readPoint"/>.</summary>
    /// <param name="view">Of the store.</param>
    /// <param name="key">The page.</param>
    /// <param name="readPoint">R.</param>
    /// <param name="page">8192 bytes; all zero when there is no version.</param>
    /// <exception cref="StoreCorruptException">A row fails its CRC, or redo refuses a change. The bytes of <paramref name="page"/> mean nothing.</exception>
    /// <exception cref="SegmentNotReadyException">It needs the page of a parent that cannot be read now.</exception>
    public PageAnswer Find(in PageView view, in PageKey key, ulong readPoint, Span<byte> page)
    {
        Reset();
        view.Require(key);
        NoteOrder(view, key);
        ulong floor = view.Floor(key, readPoint);
        var iterator = view.Rows;
        Span<byte> seek = stackalloc byte[StoreKeys.PageLength];
        StoreKeys.WritePage(seek, key, readPoint, StoreKeys.AfterAll);
        var prefix = seek[..StoreKeys.PagePrefix];
        for (iterator.SeekForPrev((ReadOnlySpan<byte>)seek); iterator.Valid(); iterator.Prev())
        {
            var rowKey = iterator.GetKeySpan();
            if (rowKey.Length != StoreKeys.PageLength || !rowKey.StartsWith(prefix))
            {
                break;
            }

            ulong lsn = StoreKeys.PageLsn(rowKey);
            if (lsn <= floor && floor != 0)
            {
                break;
            }

            HasRows = true;
            var payload = RowValue.Open(key, lsn, iterator.GetValueSpan(), out var kind);
            _hasBase = kind != RowKind.Change;
            if (kind == RowKind.Image)
            {
                KeepImage(lsn, payload);
                break;
            }

            int oldest = _changes.Count;
            Push(key, lsn, payload, readPoint);
            _changes.Reverse(oldest, _changes.Count - oldest);
            if (kind == RowKind.FirstChange)
            {
                break;
            }
        }

        if (!iterator.Valid())
        {
            PageStore.Check(iterator);
        }

        if (!_hasBase && floor == 0 && !Inherit(view.Base.Read(key, ref _parent, page)))
        {
            return PageAnswer.NeedsBase;
        }

        _changes.Reverse();
        Make(view.Base, key, page);
        return HasRows ? PageAnswer.Page : PageAnswer.Absent;
    }

    /// <summary>Makes the same as <see cref="Read"/>, but moves the iterator forwards, to the next page's first row.</summary>
    /// <param name="view">Of the store.</param>
    /// <param name="key">The page.</param>
    /// <param name="readPoint">R.</param>
    /// <param name="isThere">The last call on this view was for the page before, and returned true.</param>
    /// <param name="page">8192 bytes.</param>
    /// <returns>False if the page has many old versions or needs a remote base, or some row is damaged, perhaps one that is not needed: <see cref="Read"/> it.</returns>
    public bool TryReadOn(in PageView view, in PageKey key, ulong readPoint, bool isThere, Span<byte> page)
    {
        bool isParentThere = isThere && _isParentThere;
        Reset();
        view.Require(key);
        NoteOrder(view, key);
        ulong floor = view.Floor(key, readPoint);
        var iterator = view.Rows;
        Span<byte> seek = stackalloc byte[StoreKeys.PageLength];
        StoreKeys.WritePage(seek, key, 0, 0);
        if (!isThere)
        {
            iterator.Seek((ReadOnlySpan<byte>)seek);
        }

        try
        {
            for (int rows = 0, bytes = 0; iterator.Valid() && iterator.GetKeySpan() is var rowKey && rowKey.StartsWith(seek[..StoreKeys.PagePrefix]); iterator.Next())
            {
                var value = iterator.GetValueSpan();
                if (rowKey.Length != StoreKeys.PageLength || ++rows > MostRowsPassed || (bytes += value.Length) > MostBytesPassed)
                {
                    return false;
                }

                ulong lsn = StoreKeys.PageLsn(rowKey);
                if (lsn <= readPoint && (lsn > floor || floor == 0))
                {
                    TakeNewer(key, lsn, value, readPoint);
                }
            }

            if (!iterator.Valid())
            {
                PageStore.Check(iterator);
            }

            if (!_hasBase && floor == 0)
            {
                if (view.Base.TryReadOn(key, ref _parent, isParentThere, page) is not { } inherited || !Inherit(inherited))
                {
                    return false;
                }

                _isParentThere = true;
            }

            Make(view.Base, key, page);
            return true;
        }
        catch (StoreCorruptException)
        {
            return false;
        }
    }

    private void NoteOrder(in PageView view, in PageKey key)
    {
        _followed = key == _next ? Math.Min(_followed + 1, ScanAfter) : 0;
        _next = key with { Block = key.Block + 1 };
        if (_followed == ScanAfter)
        {
            view.Rows.NoteScan();
        }
    }

    private void TakeNewer(in PageKey key, ulong lsn, ReadOnlySpan<byte> value, ulong readPoint)
    {
        var payload = RowValue.Open(key, lsn, value, out var kind);
        if (kind != RowKind.Change)
        {
            Reset();
            _hasBase = true;
        }

        HasRows = true;
        if (kind == RowKind.Image)
        {
            KeepImage(lsn, payload);
        }
        else
        {
            Push(key, lsn, payload, readPoint);
        }
    }

    private void Reset()
    {
        _changes.Clear();
        (_used, _image, VersionLsn, HasRows, ChainLength) = (0, default, 0, false, 0);
        (_hasBase, _inherited, _isParentThere) = (false, default, false);
    }

    /// <summary>Takes what the base has made in the caller's page. False: it has to be fetched first.</summary>
    private bool Inherit(BasePage page)
    {
        (_inherited, HasRows, VersionLsn) = (page, HasRows || page.Answer == PageAnswer.Page, Math.Max(VersionLsn, page.Version));
        return page.Answer != PageAnswer.NeedsBase;
    }

    /// <summary>Applies the changes, which are in the order of their LSNs, to the image or to the base's page.</summary>
    private void Make(IBaseView under, in PageKey key, Span<byte> page)
    {
        if (_image.Length == 0 && _inherited.Answer != PageAnswer.Page)
        {
            page.Clear();
        }
        else if (_image.Length > 0 && !PackedPage.TryUnpack(_bytes.AsSpan(_image.Offset, _image.Length), page))
        {
            throw new StoreCorruptException($"the image of {key} at or before {new Lsn(VersionLsn)} cannot be unpacked");
        }

        var shared = under.SharedLog;
        foreach (var (offset, length, lsn) in _changes)
        {
            try
            {
                var change = BlockChange.Decode(key, new Lsn(lsn), _bytes.AsSpan(offset, length));
                PageRedo.Apply(lsn <= shared.End ? shared.Version : version, change, page);
            }
            catch (Exception e) when (e is RedoException or WalFormatException)
            {
                throw new StoreCorruptException($"{key} at {new Lsn(lsn)} cannot be redone: {e.Message}");
            }
        }

        ChainLength = _changes.Count;
    }

    private void KeepImage(ulong lsn, ReadOnlySpan<byte> payload)
    {
        _image = (Keep(payload), payload.Length);
        VersionLsn = Math.Max(VersionLsn, lsn);
    }

    /// <summary>Keeps a run's changes up to the read point, oldest first.</summary>
    private void Push(in PageKey key, ulong first, ReadOnlySpan<byte> payload, ulong readPoint)
    {
        int at = Keep(payload);
        var run = new ChangeRunReader(key, first, payload);
        while (run.MoveNext() && run.Lsn <= readPoint)
        {
            _changes.Add((at + run.Offset, run.Length, run.Lsn));
            VersionLsn = Math.Max(VersionLsn, run.Lsn);
        }
    }

    /// <summary>Copies a row's payload; returns where it is.</summary>
    private int Keep(ReadOnlySpan<byte> payload)
    {
        if (_bytes.Length < _used + payload.Length)
        {
            Array.Resize(ref _bytes, Math.Max(_bytes.Length * 2, _used + payload.Length));
        }

        payload.CopyTo(_bytes.AsSpan(_used));
        _used += payload.Length;
        return _used - payload.Length;
    }
}

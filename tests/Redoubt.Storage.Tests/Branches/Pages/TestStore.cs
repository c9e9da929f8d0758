using System.Collections.Immutable;
using Redoubt.Protocol;
using Redoubt.Storage.Branches.Pages;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Tests.Packed;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Branches.Pages;

/// <summary>A page store that is written through <see cref="ApplyBatch"/>, beside the model of what it should hold.</summary>
internal sealed class TestStore : IDisposable
{
    public const PgVersion Version = PgVersion.Pg17;
    private readonly StoreTree _tree;
    private readonly string _folder;
    private readonly byte[] _reply = new byte[PageStream.MaxReply];
    private ApplyBatch _batch = null!;
    private Collector _collector = new();

    public TestStore(StoreTree tree, string folder, TestPin? origin, TestSource? source)
    {
        (_tree, _folder, Origin) = (tree, folder, origin);
        Store = PageStore.Open(folder, tree.Cache, 1 << 20, isSeed: source is not null);
        if (source is not null)
        {
            source.Seed(Store);
            (Pages, End, Horizon) = (source.Pin.Pages, source.Pin.At, source.Pin.At);
        }

        if (origin is not null)
        {
            origin.Owner.Commit();
            BranchSeeding.WriteRows(Store, origin, origin.Pin);
            (Pages, End, Horizon) = (origin.Pages, origin.At, origin.At);
        }

        Start();
        if (origin is null && source is null)
        {
            Add(LogEntryKind.Import, new ImportItemWriter().Control(ControlState.Blank(Version).Encode()).Span);
            Commit();
        }
    }

    public PageStore Store { get; private set; }

    /// <summary>Null: it is the root.</summary>
    public TestPin? Origin { get; }

    public List<TestPin> Pins { get; } = [];

    /// <summary>The model.</summary>
    public ImmutableDictionary<PageKey, byte[]> Pages { get; private set; } = [];

    /// <summary>Every page that this store or an ancestor has ever had.</summary>
    public SortedSet<PageKey> Seen => field ??= [.. (Origin ?? _tree.Source?.Pin)?.Owner.Seen ?? []];

    public ulong End { get; private set; } = 0x1000000;

    public ulong Horizon { get; private set; }

    public ChangeMarks Marks => _batch.Changed;

    public byte[][]? UndecidedAt(ulong lsn) => _batch.UndecidedAt(lsn);

    /// <summary>Applies records as one batch.</summary>
    public void Write(params PageModel[] changes)
    {
        Array.ForEach(changes, Add);
        Commit();
    }

    /// <summary>Applies records of which the model knows nothing.</summary>
    public void WriteRecords(params byte[][] records) => Write([.. records.Select(r => new PageModel(r, pages => pages))]);

    /// <summary>Adds a record to the batch under way.</summary>
    public void Add(PageModel change)
    {
        Add(LogEntryKind.WalRecord, change.Record);
        Pages = change.Apply(Pages);
        Seen.UnionWith(Pages.Keys);
    }

    /// <summary>Adds an import item of which the model knows nothing.</summary>
    public void Import(ReadOnlySpan<byte> item) => Add(LogEntryKind.Import, item);

    public void Commit() => _batch.Commit();

    /// <summary>The write comes late, so that the next records are added before it.</summary>
    public void BeginCommit() => _batch.BeginCommit(write => Task.Delay(2).ContinueWith(_ => write(), TaskScheduler.Default));

    /// <summary>Pins the end. The batch under way goes on, so that its runs reach across the pin.</summary>
    public TestPin Pin()
    {
        var pin = new SnapshotPin { Id = Guid.NewGuid().ToString(), Name = "", At = End, GroupEnd = End, CreatedUnixMs = 0 };
        Pins.Add(new TestPin(this, pin with { Control = Store.Newest(StoreKeys.Control, [], End, out _)! }, Pages));
        return Pins[^1];
    }

    /// <summary>Moves the horizon to the end, and walks some rows; by default a whole walk at that horizon.</summary>
    /// <returns>Pages that were found damaged.</returns>
    public List<PageKey> Collect(int? rows = null)
    {
        Commit();
        Horizon = End;
        var damaged = new List<PageKey>();
        ulong[] retained = [.. Pins.Select(p => p.At).Where(at => at < Horizon).Distinct().Order()];
        for (int walks = rows is null && !_collector.IsAtEnd ? 2 : 1; walks > 0; walks--)
        {
            _collector.Slice(Store, Version, Horizon, retained, rows ?? int.MaxValue, damaged);
        }

        return damaged;
    }

    public void Reopen()
    {
        Commit();
        Store.Flush();
        Dispose();
        Store = PageStore.Open(_folder, _tree.Cache, 1 << 20);
        Store.ReadThrough(Origin, _tree.Source);
        Start();
    }

    /// <summary>Null: the page has no version.</summary>
    public byte[]? Read(PageKey key, ulong? at = null)
    {
        var page = new byte[PageRedo.PageSize];
        BaseMisses misses = default;
        bool isMade;
        do
        {
            using var view = new PageView(Store, fetched: misses.Fetched);
            isMade = misses.Note(key, new PageReader(Version).Find(view, key, at ?? End, page));
        }
        while (Fetch(ref misses));
        return isMade ? page : null;
    }

    /// <summary>Copies so many chunks of the root's remote base, and is then interrupted.</summary>
    public void Hydrate(int chunks = int.MaxValue, long fileBytes = 1)
    {
        var error = Record.Exception(() => Store.Base.Remote?.Copy(
            _tree.Source!, fileBytes, _ => new CancellationToken(chunks-- == 0).ThrowIfCancellationRequested(), () => false, default));
        Assert.True(error is null or OperationCanceledException, error?.ToString());
    }

    /// <summary>Compares a scan with the model, at the end and at each pin. It stores no page of a remote base.</summary>
    public void CheckScans()
    {
        Commit();
        CheckScan(End, Pages);
        Pins.ForEach(pin => CheckScan(pin.At, pin.Pages));
    }

    /// <summary>Compares one page at the end with the model.</summary>
    public void Check(PageKey key) => Same(End, Pages, key, Read(key));

    /// <summary>Keys of the store's own rows of a kind.</summary>
    public List<byte[]> Rows(byte kind)
    {
        var keys = new List<byte[]>();
        using var scan = Store.NewWalk();
        for (scan.Seek([kind]); scan.Valid() && scan.GetKeySpan()[0] == kind; scan.Next())
        {
            keys.Add(scan.GetKeySpan().ToArray());
        }

        return keys;
    }

    /// <summary>Flips a bit in the n-th row of a page.</summary>
    public void Spoil(PageKey key, Index n)
    {
        byte[] row = Rows(StoreKeys.Page).FindAll(k => PageKey.Read(k.AsSpan(1)) == key)[n], value = Store.Get(row)!;
        value[^1] ^= 1;
        Store.Put(row, value);
    }

    /// <summary>Compares every way to read and to list pages with the model, at the end and at each pin.</summary>
    public void Check()
    {
        Commit();
        Check(End, Pages);
        Pins.ForEach(pin => Check(pin.At, pin.Pages));
    }

    public void Dispose()
    {
        _batch.Dispose();
        Store.Dispose();
    }

    private bool Fetch(ref BaseMisses misses)
    {
        if (!misses.Any)
        {
            return false;
        }

        misses.FetchAsync(Store.Base, default).GetAwaiter().GetResult();
        return true;
    }

    private void CheckScan(ulong at, ImmutableDictionary<PageKey, byte[]> pages)
    {
        var (listed, page) = (new List<PageKey>(), new byte[PageRedo.PageSize]);
        foreach (var (range, fetched) in Store.Base.ScanAsync(Partitions.All, default).ToBlockingEnumerable())
        {
            using var view = new PageView(Store, fetched: fetched);
            for (var rest = range; view.FirstPage(rest, at, out bool isOld) is { } key; rest = rest.Past(key))
            {
                Same(at, pages, key, new PageReader(Version).Read(view, key, at, page) ? page : null);
                if (view.HasVersion(key, at))
                {
                    Assert.True(isOld, $"{key} is listed as newer than {at:X}");
                    listed.Add(key);
                }
            }
        }

        Assert.Equal(pages.Keys.Order(), listed);
    }

    private void Check(ulong at, ImmutableDictionary<PageKey, byte[]> pages)
    {
        CheckScan(at, pages);
        Assert.Equal(
            pages.Keys.Where(k => k.IsSlru).Select(k => k.Block / SlruFiles.PagesPerFile).Append(0U).Distinct().Order(),
            SlruFiles.At(Store, Fork.SlruXact, at));

        // Ascending blocks are read forwards; the others go into the process's cache, and come out of it at the next check.
        var reader = new PackedReader(Version, new PageHeat(1000), longChain: 1000);
        foreach (var keys in Seen.Chunk(16).Concat(Seen.Reverse().Chunk(16)))
        {
            BaseMisses misses = default;
            int length;
            do
            {
                length = reader.Read(new HotPages.View(Store, at, End), _tree.Hot, keys, _reply, ref misses);
            }
            while (Fetch(ref misses));
            var packed = PageStreamClient.Split(_reply.AsSpan(0, length));
            for (int i = 0; i < keys.Length; i++)
            {
                Same(at, pages, keys[i], packed[i].Length == 0 ? null : PageStreamClient.Unpack(packed[i]));
            }
        }

        foreach (var key in Seen)
        {
            Same(at, pages, key, Read(key, at));
        }
    }

    private void Same(ulong at, ImmutableDictionary<PageKey, byte[]> pages, PageKey key, byte[]? page)
    {
        int from = key.IsSlru ? 0 : PageModel.Header;
        byte[]? expected = pages.GetValueOrDefault(key);
        if (expected is null ? page is not null : page is null || !page.AsSpan(from).SequenceEqual(expected.AsSpan(from)))
        {
            Assert.Fail($"{key} at {at:X} of {_folder} differs: expected {expected?.Length} bytes, read {page?.Length}");
        }
    }

    private void Add(LogEntryKind kind, ReadOnlySpan<byte> body)
    {
        var start = new Lsn(End);
        End += WalAddress.Align8((ulong)body.Length);
        _batch.Add(new LogEntry { Kind = kind, Epoch = 1, PrevEnd = start, Start = start, End = new Lsn(End), GroupMask = 0, Body = body });
    }

    private void Start() =>
        (_batch, _collector) = (
            new ApplyBatch(Store, new GroupRouter(1), 0, Version, new PageHeat(512)) { KeepsMarks = () => true }, new Collector());
}

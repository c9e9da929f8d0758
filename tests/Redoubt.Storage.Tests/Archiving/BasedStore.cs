using Redoubt.Archive;
using Redoubt.Archive.Bases;
using Redoubt.Archive.Stores;
using Redoubt.Control.Restores;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Confirmation;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Tests.Branches.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Archiving;

/// <summary>A page store with its applier, whose base backups are written to a folder and restored from it on request.</summary>
internal sealed class BasedStore : IBasePages, IPinnedPages, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-bases-").FullName;
    private readonly StoreTree _tree = new();
    private readonly BaseObjects _stored;
    private SnapshotPin? _pin;
    private int _fill;

    public BasedStore(int sectionParts = PartSection.MostParts)
    {
        Store = _tree.Root;
        Objects = new CountedStore(ObjectStores.Open(Url));
        Archive = new VolumeArchive(Objects, new ObjectSeal(), "volume");
        _stored = new BaseObjects(Archive, 0, task => task.GetAwaiter().GetResult()) { SectionParts = sectionParts };
        Store.WriteRecords(TestRecords.ZeroCommitLog(0));
    }

    public string Url => $"file://{_folder}";

    public CountedStore Objects { get; }

    public VolumeArchive Archive { get; }

    /// <summary>What the writer gets in place of the applier's marks.</summary>
    public ChangeMarks? WriterMarks { get; set; }

    /// <summary>Rows that the writer and the holder get beside the store's.</summary>
    public Action<StoreRows, ulong>? MoreRows { get; set; }

    public TestStore Store { get; private set; }

    /// <summary>Reads <see cref="Newest"/>.</summary>
    public ArchivedPages Archived => ArchivedThrough(objects => objects);

    /// <summary>What the next base backup builds on.</summary>
    public BaseManifest? Newest { get; set; }

    /// <summary>By the last base backup.</summary>
    public long PagesRead { get; private set; }

    /// <summary>Changes what the writer gets.</summary>
    public Func<BasePages, BasePages> Tamper { get; set; } = pages => pages;

    /// <summary>What peers would give for damaged pages.</summary>
    public Dictionary<PageKey, byte[]> Repairs { get; } = [];

    /// <summary>Reads <see cref="Newest"/> through a wrapper of the object store.</summary>
    public ArchivedPages ArchivedThrough(Func<IObjectStore, IObjectStore> wrap) =>
        new(new VolumeArchive(wrap(Objects), new ObjectSeal(), "volume"), 0, new ArchivePoint("", null, Newest!.At, Newest.At));

    /// <summary>Goes on in a branch, which has no base backup yet.</summary>
    public void Branch() => (Store, Newest) = (_tree.Branch(Store), null);

    /// <summary>Imports pages that differ from all others.</summary>
    public void Import(PageKey first, int count)
    {
        var item = new ImportItemWriter();
        for (uint i = 0; i < count; i++)
        {
            item.AddPage(first with { Block = first.Block + i }, NewPage());
            if (item.IsFull || i == count - 1)
            {
                Store.Import(item.FinishPages().Span);
            }
        }
    }

    public byte[] NewPage()
    {
        byte[] page = TestRecords.Page(0xFF, lower: PageRedo.PageSize);
        BitConverter.TryWriteBytes(page.AsSpan(100), ++_fill);
        return page;
    }

    /// <summary>Writes, confirms and publishes a base backup on top of <see cref="Newest"/>.</summary>
    public async Task WriteAsync(SnapshotPin? at = null)
    {
        var written = Prepare(at);
        await ConfirmAsync(written);
        await BaseDrafts.PublishAsync(Archive, written.Manifest with { IsConfirmed = true }, Newest, default);
        Newest = await Archive.ReadBaseAsync(written.Manifest.At, 0, default);
        _stored.End();
    }

    public Task ConfirmAsync(WrittenBase written)
    {
        var holder = new LocalHolder(new BaseSource(this, this, () => Store.Marks, () => default));
        return new BaseComparison(written, new ReadBack(Archive, 0), [(holder, Partitions.All)]).RunAsync(default);
    }

    /// <summary>Stores all but the manifest.</summary>
    public WrittenBase Prepare(SnapshotPin? at = null)
    {
        Store.Commit();
        var pin = _pin = at ?? new SnapshotPin { Id = "", Name = "", At = Store.End, GroupEnd = Store.End, CreatedUnixMs = 0 };
        var writer = new BaseWriter(new BaseSource(this, this, () => WriterMarks ?? Store.Marks, () => default), Newest, _stored);
        var manifest = writer.Write(pin, ListedArchive.Manifest(pin.At, 0) with { Groups = 1 }, default);
        PagesRead = writer.PagesRead;
        return new WrittenBase(manifest, pin.Id, Newest?.At, writer.Ranges, _stored.Made, _stored.Uploaded, writer.RowsDigest);
    }

    public async Task LoseAsync(string id)
    {
        _stored.Lose(id);
        await Archive.DeleteAsync(VolumeArchive.PartName(0, id), default);
    }

    /// <summary>The newest base backup restores exactly the pages that ordinary reads find at its LSN.</summary>
    public async Task AssertRestoresAsync(string what)
    {
        var expected = new List<(PageKey, uint)>();
        var (reader, page) = (new PageReader(TestStore.Version), new byte[PageRedo.PageSize]);
        using (var view = new PageView(Store.Store))
        {
            for (PageKey? last = null; (last = view.NextPage(last, Newest!.At, out _)) is { } key;)
            {
                if (Repairs.TryGetValue(key, out byte[]? repaired) || (!key.IsSlru && reader.Read(view, key, Newest.At, page)))
                {
                    expected.Add((key, Crc32C.Compute(repaired ?? page)));
                }
            }
        }

        var restored = await RestoreAsync();
        Assert.True(
            expected.SequenceEqual(restored),
            $"{what}: missing {expected.Except(restored).FirstOrDefault()}, wrong {restored.Except(expected).FirstOrDefault()}");
        Assert.Equal(expected.Count, Newest.Pages);
    }

    /// <summary>Keys and checksums of the pages that a restore gets from the newest base backup.</summary>
    public async Task<List<(PageKey Key, uint Crc)>> RestoreAsync()
    {
        var (found, page) = (new List<(PageKey, uint)>(), new byte[PageRedo.PageSize]);
        await foreach (var chunk in Archived.AllAsync(default, default))
        {
            for (int i = 0; i < chunk.Pages.Length; i++)
            {
                Assert.True(PackedPage.TryUnpack(chunk.Pages.Span[i].Span, page));
                found.Add((PageKey.Read(chunk.Keys.Span[(i * PageKey.EncodedLength)..]), Crc32C.Compute(page)));
            }
        }

        return found;
    }

    public void Dispose()
    {
        _tree.Dispose();
        Objects.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    IAsyncEnumerable<BaseChunk> IPinnedPages.BaseAsync(GetBaseRequest request, CancellationToken cancellation)
    {
        var rows = new StoreRows();
        PinnedRows.Read(Store.Store, _pin!, rows.Add);
        MoreRows?.Invoke(rows, _pin!.At);
        return rows.Pieces(int.MaxValue)
            .Select(piece => new BaseChunk { Rows = Google.Protobuf.ByteString.CopyFrom(piece.Bytes.Span), Last = true })
            .ToAsyncEnumerable();
    }

    IAsyncEnumerable<BasePages> IBasePages.ReadAsync(SnapshotPin pin, KeyRange range, CancellationToken cancellation) =>
        ScanAsync(pin, range).Select(Tamper);

    IAsyncEnumerable<BasePages> IBasePages.ReadOwnAsync(
        string pin, KeyRange range, Partitions partitions, CancellationToken cancellation) => ScanAsync(_pin!, range);

    private async IAsyncEnumerable<BasePages> ScanAsync(SnapshotPin pin, KeyRange range)
    {
        for (KeyRange? rest = range; rest is not null;)
        {
            var scan = new PageScan(Store.Store, pin.At, rest.Value, Partitions.All);
            foreach (int damaged in scan.Read(Store.Store, TestStore.Version))
            {
                await scan.RepairAsync(damaged, (key, page) => Task.FromResult(Repairs[key].AsMemory().TryCopyTo(page)));
            }

            rest = scan.Rest;
            yield return scan.Finish();
        }
    }
}

using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Control.Restores;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Archiving;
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
    private readonly IObjectStore _objects;
    private readonly VolumeArchive _archive;
    private readonly HashSet<string> _stored = [];
    private SnapshotPin? _pin;
    private int _fill;

    public BasedStore()
    {
        Store = _tree.Root;
        _objects = ObjectStores.Open($"file://{_folder}");
        _archive = new VolumeArchive(_objects, new ObjectSeal(), "volume");
        Store.WriteRecords(TestRecords.ZeroCommitLog(0));
    }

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
        new(new VolumeArchive(wrap(_objects), new ObjectSeal(), "volume"), 0, new ArchivePoint("", null, Newest!.At, Newest.At));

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

    /// <summary>Writes a base backup on top of <see cref="Newest"/>.</summary>
    public async Task WriteAsync(SnapshotPin? at = null)
    {
        Store.Commit();
        var pin = _pin = at ?? new SnapshotPin { Id = "", Name = "", At = Store.End, GroupEnd = Store.End, CreatedUnixMs = 0 };
        var source = new BaseSource(this, this, () => Store.Marks, () => default);
        var writer = new BaseWriter(source, Newest, _stored.Contains, Put, keys => _archive.IdOf(keys));
        var manifest = writer.Write(pin, ListedArchive.Manifest(pin.At, 0), default);
        await _archive.PutBaseAsync(manifest, default);
        (Newest, PagesRead) = (manifest, writer.PagesRead);
    }

    public async Task LoseAsync(string id)
    {
        _stored.Remove(id);
        await _archive.DeleteAsync(VolumeArchive.PartFolder(0) + id, default);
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
        _objects.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    IAsyncEnumerable<BaseChunk> IPinnedPages.BaseAsync(GetBaseRequest request, CancellationToken cancellation)
    {
        var rows = new StoreRows();
        PinnedRows.Read(Store.Store, _pin!, rows.Add);
        return rows.Pieces(int.MaxValue)
            .Select(piece => new BaseChunk { Rows = Google.Protobuf.ByteString.CopyFrom(piece.Bytes.Span), Last = true })
            .ToAsyncEnumerable();
    }

    async IAsyncEnumerable<BasePages> IBasePages.ReadAsync(
        SnapshotPin pin, KeyRange range, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation)
    {
        for (KeyRange? rest = range; rest is not null;)
        {
            var scan = new PageScan(Store.Store, pin.At, rest.Value, Partitions.All);
            foreach (int damaged in scan.Read(Store.Store, TestStore.Version))
            {
                await scan.RepairAsync(damaged, (key, page) => Task.FromResult(Repairs[key].AsMemory().TryCopyTo(page)));
            }

            rest = scan.Rest;
            yield return Tamper(scan.Finish());
        }
    }

    private string Put(ReadOnlyMemory<byte> contents, bool isPacked)
    {
        string id = _archive.IdOf(contents.Span);
        if (_stored.Add(id))
        {
            _archive.PutPartAsync(0, id, contents, isPacked, default).GetAwaiter().GetResult();
        }

        return id;
    }
}

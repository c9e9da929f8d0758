using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Control.Restores;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Restore;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Archiving;

/// <summary>One real copy that writes an encrypted archive to a folder, and a model of its pages.</summary>
internal sealed class ArchivedVolume : IAsyncDisposable
{
    private const int Marked = 100;
    private static readonly RelFileLocator Table = new(1663, 5, 16384);
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-archive-").FullName;
    private readonly SortedDictionary<uint, byte> _model = [];

    public TestVolume Volume { get; private set; } = null!;

    public TestWriter Writer { get; private set; } = null!;

    public VolumeArchive Archive { get; private set; } = null!;

    public ArchiveOptions Options { get; set; } = null!;

    public string KeyFile => Path.Combine(_folder, "key");

    public ArchiveState State => Volume.Server(0).Host.Segments[0].Archive!.State;

    public static async Task<ArchivedVolume> StartAsync(Func<ArchiveOptions, ArchiveOptions>? change = null)
    {
        var made = new ArchivedVolume();
        await File.WriteAllTextAsync(made.KeyFile, new string('a', 64));
        var options = new ArchiveOptions($"file://{made._folder}/store", made.KeyFile)
        {
            Every = TimeSpan.FromMilliseconds(20),
            AuditEvery = TimeSpan.FromMilliseconds(100),
        };
        made.Options = change?.Invoke(options) ?? options;
        made.Volume = await TestVolume.StartAsync(
            1, change: o => o with { Archive = made.Options, LogRetentionBytes = 1 << 20, LogFileBytes = 1 << 18 });
        made.Writer = new TestWriter(made.Volume, 1);
        await made.Writer.OpenAsync([0]);
        made.Archive = new VolumeArchive(ObjectStores.Open(options.Url), ObjectSeal.FromFile(made.KeyFile), made.Volume.Volume);
        await made.WriteAsync(0, 10, 1);
        await made.UntilRestorableAsync();
        return made;
    }

    /// <summary>Paths of the objects whose names begin with a prefix, in order.</summary>
    public string[] Files(string prefix = "")
    {
        string root = Path.Combine(_folder, "store", Volume.Volume);
        return
        [
            .. Directory.EnumerateFiles(root, "*", SearchOption.AllDirectories)
                .Where(path => path.StartsWith($"{root}/{prefix}", StringComparison.Ordinal) && Path.GetExtension(path) != ".part")
                .Order(StringComparer.Ordinal),
        ];
    }

    /// <summary>Overwrites pages, and tells the copy that this is durable.</summary>
    public async Task WriteAsync(uint first, int count, byte fill)
    {
        for (uint block = first; block < first + count; block++)
        {
            byte[] record = TestRecords.FullPage(new PageKey(Table, Fork.Main, block), TestRecords.Page(fill));
            await Writer.SendAsync(0, Writer.Frame(record, (ulong)((record.Length + 7) & ~7)));
            _model[block] = fill;
        }

        await TestVolume.Until(async () => (await Volume.StateAsync(0)).Scl == Writer.End, "the log to be stored");
        await Writer.TellDurableAsync(0, Writer.Vdl = Writer.End);
    }

    /// <summary>Stops the copy, does something, and starts it again.</summary>
    public async Task RestartAsync(Action? meanwhile = null)
    {
        await Volume.StopAsync(0);
        meanwhile?.Invoke();
        await Volume.StartAsync(0);
        await Volume.UntilSettledAsync();
        await Writer.ConnectAsync(0);
        await Writer.TellDurableAsync(0, Writer.Vdl = Writer.End);
    }

    public Task UntilAsync(Func<ArchiveState, bool> holds, string what) => TestVolume.Until(() => Task.FromResult(holds(State)), what);

    /// <summary>Waits until both the copy and an audit of the store say that everything written can be restored.</summary>
    public Task UntilRestorableAsync() => TestVolume.Until(
        async () => State is { Problem: null, Health: { IsRestorable: true } health } && health.Window!.To == Writer.End
            && await new ArchiveAudit(Archive).RunAsync(null, Writer.End, default) is { IsHealthy: true } audit
            && audit.Window!.From == health.Window.From,
        "the archive to be restorable");

    /// <summary>Compares the newest base backup, which must be of the end of the log, with the model.</summary>
    public async Task AssertNewestBaseAsync()
    {
        var point = await new RestorePlanner(Archive).EndAsync(default);
        Assert.Equal(Writer.End, point.Base.At);
        Assert.InRange(point.Base.Time, 1, TransactionTime.Of(point.Base.Made) - 1);
        var found = new SortedDictionary<uint, byte>();
        var image = new byte[PageRedo.PageSize];
        var pages = new ArchivedPages(Archive, 0, new ArchivePoint("", null, point.At, point.At));
        await foreach (var chunk in pages.AllAsync(default, default))
        {
            for (int i = 0; i < chunk.Pages.Length; i++)
            {
                Assert.True(PackedPage.TryUnpack(chunk.Pages.Span[i].Span, image));
                found[PageKey.Read(chunk.Keys.Span[(i * PageKey.EncodedLength)..]).Block] = image[Marked];
            }
        }

        Assert.Equal(_model, found);
    }

    public async ValueTask DisposeAsync()
    {
        await Writer.DisposeAsync();
        await Volume.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }
}

using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using Redoubt.Compute.Shipping;
using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Commands;
using Redoubt.History.Servers;
using Redoubt.Local.Toolchain;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol;
using Redoubt.Storage.Tests;
using Redoubt.Verify;
using Redoubt.Wal;

namespace Redoubt.History.Tests.Log;

/// <summary>A stock PostgreSQL whose files and WAL go into a volume of two groups, as a compute's would.</summary>
internal sealed class ShippedServer : IAsyncDisposable
{
    /// <summary>Far below the product's, so that ordinary records come in parts.</summary>
    private const int PartLength = 6000;

    private static readonly Dictionary<string, string> Settings = new()
    {
        ["fsync"] = "off",
        ["autovacuum"] = "off",
        ["full_page_writes"] = "off",
        ["wal_keep_size"] = "1GB",
        ["wal_init_zero"] = "off",
        ["max_prepared_transactions"] = "10",
    };

    private readonly GroupRouter _router = new(2);
    private readonly LogFrameWriter[] _frames = [new(), new()];
    private readonly TestWriter[] _writers;
    private readonly StorageClient _storage;
    private readonly ControlState _control;
    private readonly WalStreamReader _wal;
    private readonly List<(int Group, byte[] Bytes)> _unsent = [];
    private Lsn _read;
    private ulong _end;

    private ShippedServer(StockPostgres postgres, TestVolume volume)
    {
        (Postgres, Volume) = (postgres, volume);
        _writers = [new(volume, epoch: 1, group: 0), new(volume, epoch: 1, group: 1)];
        byte[] control = File.ReadAllBytes(Path.Combine(postgres.DataFolder, "global/pg_control"));
        _control = ControlState.FromControlFile(postgres.Version, control);
        _wal = new WalStreamReader(postgres.Version, _read = _control.Lsn);
        _storage = new StorageClient(
            () => [.. Asked.Select(i => ($"storage-{i}", volume.Server(i).GrpcEndpoint.ToString()))],
            () => new SocketsHttpHandler { UseProxy = false });
        Array.ForEach(_frames, frames => frames.Begin(1, Lsn.Invalid));
    }

    public StockPostgres Postgres { get; }

    public TestVolume Volume { get; }

    public ChangeLog Log => new(_storage, Volume.Root);

    /// <summary>The copies that get the WAL.</summary>
    public int[] Written { get; set; } = [0];

    /// <summary>The copies that <see cref="Log"/> asks.</summary>
    public int[] Asked { get; set; } = [0];

    public string SummaryFolder => Path.Combine(Volume.DataDir(0), "group-0", "summaries");

    public Database Database => new(Postgres.ConnectionString(), Postgres.BinFolder, "postgres");

    /// <summary>What the last list printed on standard error.</summary>
    public string Notes { get; private set; } = "";

    public static async Task<ShippedServer> StartAsync(int major, int copies = 1, uint xidEpoch = 0, bool hasWindow = true)
    {
        string folder = ScratchFolder.Create("redoubt-shipped-");
        SharedFolders.DeleteAtEnd(folder);
        var postgres = new StockPostgres((PgVersion)major, await PostgresBinaries.EnsureAsync(major), folder);
        postgres.CopyDataFrom(await InitDbTemplate.GetAsync(major));
        if (xidEpoch > 0)
        {
            await postgres.SetXidEpochAsync(xidEpoch, default);
        }

        var window = TimeSpan.FromHours(hasWindow ? 1 : 0);
        var volume = await TestVolume.StartAsync(
            copies, groups: 2, options => options with { PgVersion = postgres.Version, HistoryWindow = window });
        volume.Version = postgres.Version;
        var server = new ShippedServer(postgres, volume) { Written = [.. Enumerable.Range(0, copies)] };
        await Task.WhenAll(server._writers.Select(writer => writer.OpenAsync(server.Written)));
        server.Import();
        await postgres.StartAsync(Settings, default);
        return server;
    }

    public Task RestartAsync() => Postgres.StartAsync(Settings, default);

    /// <summary>Runs statements in one transaction; the result is its XID.</summary>
    public async Task<ulong> CommitAsync(string sql, string database = "postgres") => ulong.Parse(
        (await (Database with { Name = database }).TextsAsync($"BEGIN; SELECT txid_current()::text; {sql}; COMMIT"))[0],
        CultureInfo.InvariantCulture);

    /// <summary>Makes all WAL so far durable in storage; the result is its end.</summary>
    public async Task<ulong> ShipAsync()
    {
        var end = Lsn.Parse((await Database.TextsAsync("SELECT pg_logical_emit_message(false, '', '', flush => true)::text"))[0]);
        while (_read < end)
        {
            var bytes = new byte[Math.Min(end - _read, (ulong)(WalAddress.SegmentSize - WalAddress.SegmentOffset(_read)))];
            using var file = File.OpenHandle(Path.Combine(Postgres.DataFolder, "pg_wal", WalAddress.SegmentFileName(1, _read)));
            RandomAccess.Read(file, bytes, WalAddress.SegmentOffset(_read));
            _wal.Append(_read, bytes);
            _read += (ulong)bytes.Length;
            while (_wal.TryRead(out var record))
            {
                Add(record);
            }
        }

        Finish(0);
        Finish(1);
        foreach (var (group, bytes) in _unsent)
        {
            await _writers[group].SendAsync(Written, bytes);
        }

        _unsent.Clear();
        foreach (var writer in _writers)
        {
            await writer.UntilAcked(Written, writer.End);
        }

        foreach (var writer in _writers)
        {
            writer.Vdl = _end;
            await Task.WhenAll(Written.Select(copy => writer.HeartbeatAsync(copy)));
        }

        return _end;
    }

    /// <summary>What <c>history</c> prints.</summary>
    public async Task<string> PrintAsync(HistoryRequest request)
    {
        using var output = new MemoryStream();
        using var notes = new StringWriter();
        Assert.Equal(0, await ListCommand.RunAsync(Log, request, new Terminal(output, notes), default));
        Notes = notes.ToString();
        return Encoding.UTF8.GetString(output.ToArray());
    }

    public async Task<JsonElement[]> ListAsync(HistoryRequest request) =>
        [.. JsonElement.Parse(await PrintAsync(request with { Output = HistoryOutput.Json })).EnumerateArray()];

    public async ValueTask DisposeAsync()
    {
        await Postgres.DisposeAsync();
        await Task.WhenAll(_writers.Select(writer => writer.DisposeAsync().AsTask()));
        _storage.Dispose();
        _wal.Dispose();
        await Volume.DisposeAsync();
    }

    private void Import()
    {
        var items = new ImportItemWriter();
        void AddItem(ulong mask, ReadOnlyMemory<byte> item) => Add(LogEntryKind.Import, new Lsn(_end), new Lsn(_end + 1), mask, item.Span);

        // template0 is left out, to save time.
        foreach (string folder in (string[])["global", "base/1", "base/5", "pg_xact"])
        {
            foreach (string file in Directory.GetFiles(Path.Combine(Postgres.DataFolder, folder)))
            {
                string path = $"{folder}/{Path.GetFileName(file)}";
                byte[] bytes = File.ReadAllBytes(file);
                if (!RelPath.TryParse(path, out var first))
                {
                    AddItem(1, items.File(path, path.EndsWith(".map", StringComparison.Ordinal) ? bytes : []));
                    continue;
                }

                AddItem(first.IsSlru ? 1 : _router.All, items.ForkSize(first.Rel, first.Fork, (uint)(bytes.Length / PageRedo.PageSize)));
                for (int block = 0; block < bytes.Length / PageRedo.PageSize; block++)
                {
                    var key = first with { Block = (uint)block };
                    items.AddPage(key, bytes.AsSpan(block * PageRedo.PageSize, PageRedo.PageSize));
                    AddItem(1UL << _router.GroupOf(key), items.FinishPages());
                }
            }
        }

        AddItem(1, items.Control(_control.Encode()));
    }

    private void Add(in WalRecord record)
    {
        var sink = new RoutingSink(_router);
        RecordSplitter.Split(Postgres.Version, record, _control, ref sink);
        ulong mask = _control.Apply(Postgres.Version, record) || sink.Mask == 0 ? sink.Mask | 1 : sink.Mask;
        int at = 0;
        for (; record.Bytes.Length - at > PartLength + 8; at += PartLength)
        {
            var end = WalAddress.PositionAfter(record.Start, (ulong)(at + PartLength));
            Add(LogEntryKind.RecordPart, record.Start, end, mask, record.Bytes.Slice(at, PartLength));
        }

        Add(at == 0 ? LogEntryKind.WalRecord : LogEntryKind.RecordEnd, record.Start, record.End, mask, record.Bytes[at..]);
    }

    private void Add(LogEntryKind kind, Lsn start, Lsn end, ulong mask, ReadOnlySpan<byte> body)
    {
        for (ulong rest = mask; rest != 0; rest &= rest - 1)
        {
            int group = BitOperations.TrailingZeroCount(rest);
            if (_frames[group].Length > 100_000)
            {
                Finish(group);
            }

            _frames[group].Add(kind, start, end, mask, body);
            _writers[group].End = _end = end.Value;
        }
    }

    private void Finish(int group)
    {
        if (_frames[group].Count > 0)
        {
            _unsent.Add((group, _frames[group].Finish().ToArray()));
            _frames[group].Begin(1, new Lsn(_writers[group].End));
        }
    }
}

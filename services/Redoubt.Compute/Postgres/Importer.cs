using System.Diagnostics;
using System.Globalization;
using Redoubt.Compute.Shipping;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// Ships a cleanly shut down data directory as import entries at LSNs 1, 2, 3 … (docs/decisions/0003): databases, fork sizes, pages that are not all
/// zero, small files, and last the counters of pg_control. A physical import and a major upgrade add items one by one.
/// </summary>
public sealed class Importer(VolumeWriter writer, PgVersion version, GroupRouter router)
{
    private static readonly string[] Slrus = ["pg_xact", "pg_multixact/offsets", "pg_multixact/members", "pg_commit_ts"];

    private readonly ImportItemWriter _items = new();
    private readonly ImportItemWriter[] _pages = [.. Enumerable.Range(0, router.Groups).Select(_ => new ImportItemWriter())];
    private readonly byte[] _page = new byte[PageRedo.PageSize];
    private ulong _end;

    /// <summary>The end of the WAL that a major upgrade's entries continue; invalid: they begin the volume.</summary>
    public Lsn Start
    {
        get;
        init => _end = (field = value).Value;
    }

    /// <summary>Imports everything and waits until it is durable on a write quorum of every group.</summary>
    /// <returns>The counters from which the first checkpoint is made.</returns>
    public async Task<ControlState> ImportAsync(string data, CancellationToken cancellationToken)
    {
        var control = ControlState.FromControlFile(version, await File.ReadAllBytesAsync(Path.Combine(data, "global/pg_control"), cancellationToken).ConfigureAwait(false));
        await Task.Run(() => Send(data, cancellationToken), cancellationToken).ConfigureAwait(false);
        await FinishAsync(control, cancellationToken).ConfigureAwait(false);
        return control;
    }

    /// <summary>Adds a database's folder in a tablespace.</summary>
    public void AddDatabase(DatabaseId database) => Add(router.All, _items.Database(database.DbOid, database.SpcOid));

    /// <summary>Adds a tablespace, as a folder of the data directory.</summary>
    public void AddTablespace(uint oid) => Add(router.All, _items.Tablespace(oid, ""));

    /// <summary>Adds a small file.</summary>
    public void AddFile(string path, ReadOnlySpan<byte> contents) => Add(1, _items.File(path, contents));

    /// <summary>Sets a replication origin's position; 0 removes it.</summary>
    public void AddOrigin(ushort id, ulong remoteLsn) => Add(1, _items.Origin(id, remoteLsn));

    /// <summary>Removes a small file. WAL has put some into every group.</summary>
    public void DropFile(string path) => Add(router.All, _items.DropFile(path));

    /// <summary>Removes a database's folder, but not its forks.</summary>
    public void DropDatabase(DatabaseId database) => Add(router.All, _items.DropDatabase(database.DbOid, database.SpcOid));

    /// <summary>Removes a fork or SLRU.</summary>
    public void DropFork(in RelFileLocator rel, Fork fork) => Add(fork >= Fork.SlruXact ? 1 : router.All, _items.DropFork(rel, fork));

    /// <summary>Makes a fork or SLRU at least so many blocks long.</summary>
    public void AddSize(in PageKey fork, uint blocks) => Add(fork.IsSlru ? 1 : router.All, _items.ForkSize(fork.Rel, fork.Fork, blocks));

    /// <summary>Adds a page. Blocks while the writer's window is full.</summary>
    public void AddPage(in PageKey key, ReadOnlySpan<byte> page, CancellationToken cancellationToken)
    {
        int g = router.GroupOf(key);
        _pages[g].AddPage(key, page);
        if (_pages[g].IsFull)
        {
            FlushPages(g, cancellationToken);
        }
    }

    /// <summary>Adds the counters, and waits until everything is durable on a write quorum of every group.</summary>
    public async Task FinishAsync(ControlState control, CancellationToken cancellationToken)
    {
        for (int g = 0; g < _pages.Length; g++)
        {
            FlushPages(g, cancellationToken);
        }

        Add(1, _items.Control(control.Encode()));
        writer.Ship();
        await writer.WhenDurableAsync(new Lsn(_end)).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Waits until all that was added is durable on a write quorum of every group.</summary>
    public Task FlushAsync(CancellationToken cancellationToken)
    {
        for (int g = 0; g < _pages.Length; g++)
        {
            FlushPages(g, cancellationToken);
        }

        writer.Ship();
        return writer.WhenDurableAsync(new Lsn(_end)).WaitAsync(cancellationToken);
    }

    /// <summary>
    /// Ends a major upgrade after <see cref="FlushAsync"/>: adds the counters and a shutdown checkpoint, and waits until they are durable.
    /// The checkpoint begins a WAL file above the LSNs of all imported pages, so no file has records of two versions.
    /// </summary>
    public Task FinishWithCheckpointAsync(ControlState control, CancellationToken cancellationToken)
    {
        Lsn start = WalAddress.NextRecordStart(WalAddress.SegmentStart(new Lsn(Math.Max(control.Lsn.Value, _end))) + WalAddress.SegmentSize);
        control.MoveTo(start, control.LastRecordStart);
        var checkpoint = control.MakeShutdownCheckpoint(version, DateTimeOffset.UtcNow);
        writer.Add(LogEntryKind.Import, new Lsn(_end), start, 1, _items.Control(control.Encode()).Span, Stopwatch.GetTimestamp());
        writer.Add(LogEntryKind.WalRecord, start, checkpoint.End, router.All, checkpoint.Record, Stopwatch.GetTimestamp());
        _end = checkpoint.End.Value;
        return FlushAsync(cancellationToken);
    }

    private void Send(string data, CancellationToken cancellationToken)
    {
        var sizes = new SortedDictionary<PageKey, uint>();
        var files = new List<(string Path, PageKey First)>();
        Collect(data, "global", new DatabaseId(RelPath.GlobalSpace, 0), sizes, files);
        foreach (string folder in Directory.GetDirectories(Path.Combine(data, "base")).Order(StringComparer.Ordinal))
        {
            uint db = uint.Parse(Path.GetFileName(folder), CultureInfo.InvariantCulture);
            AddDatabase(new DatabaseId(RelPath.DefaultSpace, db));
            Collect(data, $"base/{db}", new DatabaseId(RelPath.DefaultSpace, db), sizes, files);
        }

        foreach (string slru in Slrus)
        {
            foreach (string file in Directory.GetFiles(Path.Combine(data, slru)).Order(StringComparer.Ordinal))
            {
                if (RelPath.TryParse($"{slru}/{Path.GetFileName(file)}", out var first))
                {
                    Note(file, first, sizes, files);
                }
            }
        }

        foreach (var (fork, blocks) in sizes)
        {
            AddSize(fork, blocks);
        }

        foreach (var (path, first) in files)
        {
            SendPages(path, first, cancellationToken);
        }

        AddFile("PG_VERSION", File.ReadAllBytes(Path.Combine(data, "PG_VERSION")));
    }

    private void Collect(
        string data, string folder, DatabaseId database, SortedDictionary<PageKey, uint> sizes, List<(string Path, PageKey First)> files)
    {
        foreach (string file in Directory.GetFiles(Path.Combine(data, folder)).Order(StringComparer.Ordinal))
        {
            string name = Path.GetFileName(file);
            if (RelPath.TryRelationFile(name, database, out var first))
            {
                Note(file, first, sizes, files);
            }
            else if (name is "PG_VERSION" or "pg_filenode.map")
            {
                AddFile($"{folder}/{name}", File.ReadAllBytes(file));
            }
        }
    }

    private static void Note(string file, in PageKey first, SortedDictionary<PageKey, uint> sizes, List<(string Path, PageKey First)> files)
    {
        uint end = first.Block + (uint)(new FileInfo(file).Length / PageRedo.PageSize);
        var fork = first with { Block = 0 };
        sizes[fork] = Math.Max(sizes.GetValueOrDefault(fork), end);
        files.Add((file, first));
    }

    private void SendPages(string path, PageKey key, CancellationToken cancellationToken)
    {
        using var file = File.OpenHandle(path);
        for (long offset = 0; RandomAccess.Read(file, _page, offset) == _page.Length; offset += _page.Length, key = key with { Block = key.Block + 1 })
        {
            if (_page.AsSpan().ContainsAnyExcept((byte)0))
            {
                AddPage(key, _page, cancellationToken);
            }
        }
    }

    private void FlushPages(int group, CancellationToken cancellationToken)
    {
        if (_pages[group].PageCount > 0)
        {
            Add(1UL << group, _pages[group].FinishPages());
            writer.Ship();
            writer.WaitForRoom(cancellationToken);
        }
    }

    private void Add(ulong mask, ReadOnlyMemory<byte> item)
    {
        ulong start = _end++;
        if (!Start.IsValid && _end >= VdlRecovery.FirstRecord)
        {
            throw new InvalidOperationException("The data directory is too large to be imported as files; import it logically.");
        }

        writer.Add(LogEntryKind.Import, new Lsn(start), new Lsn(_end), mask, item.Span, Stopwatch.GetTimestamp());
    }
}

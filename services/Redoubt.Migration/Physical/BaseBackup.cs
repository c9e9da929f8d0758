using System.Data;
using System.Globalization;
using Npgsql;
using Redoubt.Postgres.Queries;
using Redoubt.Wal;

namespace Redoubt.Migration.Physical;

/// <summary>
/// A base backup by PostgreSQL's low-level API, read through one superuser's session. While it runs, the source logs a full image with the
/// first change of each page after a checkpoint. That image replaces a page that is copied torn, or newer than a record.
/// </summary>
/// <param name="session">The session that runs the backup. If it ends, so does the backup.</param>
public sealed class BaseBackup(NpgsqlConnection session, PgVersion version)
{
    private const int ChunkBytes = 4 << 20;
    private const int Rereads = 5;
    private static readonly Fork[] Slrus = [Fork.SlruXact, Fork.SlruMultiXactOffsets, Fork.SlruMultiXactMembers, Fork.SlruCommitTs];
    private readonly byte[] _chunk = new byte[ChunkBytes];
    private bool _hasChecksums;

    /// <summary>The OIDs of the tablespaces that users have created.</summary>
    public List<uint> Tablespaces { get; } = [];

    /// <summary>Each database's folder in each tablespace.</summary>
    public List<DatabaseId> Databases { get; } = [];

    /// <summary>The relation maps (<c>pg_filenode.map</c>), with their contents.</summary>
    public List<(string Path, byte[] Contents)> SmallFiles { get; } = [];

    /// <summary>The files of SLRUs and relations; of an unlogged one only the init fork. WAL brings what they gain later.</summary>
    public List<(string Path, PageKey First, uint Blocks)> PageFiles { get; } = [];

    /// <summary>Begins the backup with a fast checkpoint, and lists the files.</summary>
    /// <param name="slot">The replication slot that keeps the WAL from the backup's start on.</param>
    /// <returns>The values of pg_control from which the replay of the WAL begins.</returns>
    /// <exception cref="WalFormatException">pg_control was being written.</exception>
    public async Task<ControlState> StartAsync(string slot, CancellationToken cancellation)
    {
        await session.ExecuteAsync("SELECT pg_replication_slot_advance($1::name, pg_backup_start($1, true))", cancellation, slot);
        var control = ForeignWal.Begin(version, await ReadFileAsync("global/pg_control", cancellation));
        _hasChecksums = await session.ScalarAsync<bool>("SELECT current_setting('data_checksums')::bool", cancellation);
        await AddFolderAsync("global", cancellation);
        await AddDatabasesAsync("base", RelPath.DefaultSpace, cancellation);
        foreach (uint space in await OidsInAsync("pg_tblspc", cancellation))
        {
            Tablespaces.Add(space);
            await AddDatabasesAsync($"pg_tblspc/{space}/{RelPath.TablespaceVersionFolder(version)}", space, cancellation);
        }

        foreach (var slru in Slrus)
        {
            await AddFolderAsync(RelPath.SlruFolder(slru), cancellation);
        }

        return control;
    }

    /// <summary>Reads the next pages of a file, and verifies their checksums if the source has any.</summary>
    /// <param name="file">One of <see cref="PageFiles"/>.</param>
    /// <param name="from">The first page, counted in the file.</param>
    /// <returns>Whole pages, valid until the next call; none when the file was truncated or removed meanwhile.</returns>
    /// <exception cref="ImportFailedException">A page is corrupt.</exception>
    public async Task<ReadOnlyMemory<byte>> ReadAsync(
        (string Path, PageKey First, uint Blocks) file, uint from, CancellationToken cancellation)
    {
        const int Size = PageRedo.PageSize;
        var wanted = _chunk.AsMemory(0, (int)Math.Min(ChunkBytes, (long)(file.Blocks - from) * Size));
        int count = await ReadAsync(file.Path, (long)from * Size, wanted, cancellation) / Size;

        // Free space maps are not verified, because PostgreSQL itself treats a bad page of one as empty.
        bool verifies = _hasChecksums && !file.First.IsSlru && file.First.Fork != Fork.FreeSpaceMap;
        for (int i = 0; verifies && i < count; i++)
        {
            var page = _chunk.AsMemory(i * Size, Size);
            uint block = from + (uint)i;
            for (int reads = 0; !PageChecksum.IsValid(page.Span, file.First.Block + block); reads++)
            {
                if (reads == Rereads)
                {
                    throw new ImportFailedException($"Block {block} of the source's file {file.Path} fails its checksum, so repair it");
                }

                await Task.Delay(reads * 20, cancellation); // it may have been half written
                if (await ReadAsync(file.Path, (long)block * Size, page, cancellation) < Size)
                {
                    return _chunk.AsMemory(0, i * Size);
                }
            }
        }

        return _chunk.AsMemory(0, count * Size);
    }

    /// <summary>Ends the backup. The files are consistent once the WAL is applied up to the returned LSN.</summary>
    public async Task<Lsn> StopAsync(CancellationToken cancellation) =>
        Lsn.Parse(await session.ScalarAsync<string>("SELECT lsn::text FROM pg_backup_stop(false)", cancellation));

    private async Task AddDatabasesAsync(string folder, uint space, CancellationToken cancellation)
    {
        foreach (uint database in await OidsInAsync(folder, cancellation))
        {
            Databases.Add(new DatabaseId(space, database));
            await AddFolderAsync($"{folder}/{database}", cancellation);
        }
    }

    private Task<List<uint>> OidsInAsync(string folder, CancellationToken cancellation) => session.RowsAsync(
        "SELECT name FROM pg_ls_dir($1, true, false) name WHERE name ~ '^[0-9]+$'",
        row => uint.Parse(row.GetString(0), CultureInfo.InvariantCulture), cancellation, folder);

    private async Task AddFolderAsync(string folder, CancellationToken cancellation)
    {
        const string Files =
            "SELECT name, size FROM pg_ls_dir($1, true, false) name, pg_stat_file($1 || '/' || name, true) WHERE NOT isdir";
        List<(string Path, PageKey First, uint Blocks)> files = [];
        foreach (var (name, size) in await session.RowsAsync(Files, row => (row.GetString(0), row.GetInt64(1)), cancellation, folder))
        {
            string path = $"{folder}/{name}";
            uint blocks = (uint)(size / PageRedo.PageSize);
            if (name == "pg_filenode.map" && await ReadFileAsync(path, cancellation) is { } map)
            {
                SmallFiles.Add((path, map));
            }
            else if (RelPath.TryParse(path, out var first) && (blocks > 0 || first.Block == 0)) // a truncation leaves empty segments
            {
                files.Add((path, first, blocks));
            }
        }

        var unlogged = files.Where(file => file.First.Fork == Fork.Init).Select(file => file.First.Rel).ToHashSet();
        PageFiles.AddRange(files.Where(file => file.First.Fork == Fork.Init || !unlogged.Contains(file.First.Rel)).OrderBy(f => f.First));
    }

    private Task<byte[]?> ReadFileAsync(string path, CancellationToken cancellation) =>
        session.ScalarAsync<byte[]>("SELECT pg_read_binary_file($1, true)", cancellation, path);

    private async Task<int> ReadAsync(string path, long offset, Memory<byte> into, CancellationToken cancellation)
    {
        await using var command = session.Command("SELECT pg_read_binary_file($1, $2, $3, true)", path, offset, (long)into.Length);
        await using var reader = await command.ExecuteReaderAsync(CommandBehavior.SequentialAccess, cancellation);
        if (!await reader.ReadAsync(cancellation) || await reader.IsDBNullAsync(0, cancellation))
        {
            return 0;
        }

        await using var bytes = await reader.GetStreamAsync(0, cancellation);
        return await bytes.ReadAtLeastAsync(into, into.Length, throwOnEndOfStream: false, cancellation);
    }
}

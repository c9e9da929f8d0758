using Redoubt.Archive;
using Redoubt.Archive.Stores;

namespace Redoubt.Storage.Tests.Archiving;

/// <summary>
/// An archive of two groups in a folder, with base backups at 1000, 2000 and 3000 and log up to 4000. Only names and manifests mean
/// anything. Its store can list objects as cold, and refuse writes.
/// </summary>
internal sealed class ListedArchive : IObjectStore
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-archive-").FullName;
    private readonly FolderStore _store;

    private ListedArchive()
    {
        _store = new FolderStore(_folder);
        Archive = new VolumeArchive(this, new ObjectSeal(), "volume");
    }

    public VolumeArchive Archive { get; }

    public HashSet<string> Cold { get; } = [];

    public bool IsReadOnly { get; set; }

    /// <summary>Dates the objects that are written.</summary>
    public TimeProvider Time { get; set; } = TimeProvider.System;

    public static async Task<ListedArchive> CreateAsync()
    {
        var made = new ListedArchive();
        for (int group = 0; group < 2; group++)
        {
            for (ulong at = 1000; at < 4000; at += 1000)
            {
                await made.Archive.PutPartAsync(group, $"{at}", new byte[8], isPacked: false, default);
                await made.Archive.PutBaseAsync(Manifest(at, group), default);
                await made.Archive.PutLogAsync(Piece(group, at), new byte[8], default);
                await made.Archive.PutLogAsync(Piece(group, at + 500), new byte[8], default);
            }
        }

        return made;
    }

    public static LogObject Piece(int group, ulong from) => new(group, from, from + 500, from + 500, 0);

    public static BaseManifest Manifest(ulong at, int group) => new()
    {
        Volume = "volume",
        Group = group,
        At = at,
        GroupEnd = at,
        RecordStart = 0,
        Time = 0,
        Made = default,
        PgVersion = 17,
        Copies = 1,
        Groups = 2,
        Pages = 0,
        Rows = [$"{at}"],
        Parts = [],
    };

    public async Task PutAsync(string name, ReadOnlyMemory<byte> contents, CancellationToken cancellation)
    {
        await (IsReadOnly ? throw new ObjectStoreException("403") : _store.PutAsync(name, contents, cancellation));
        File.SetLastWriteTimeUtc(Path.Combine(_folder, name), Time.GetUtcNow().UtcDateTime);
    }

    public Task<ArraySegment<byte>?> GetAsync(string name, byte[]? spare, CancellationToken cancellation) =>
        IsCold(name) ? throw new ObjectStoreException("InvalidObjectState") : _store.GetAsync(name, spare, cancellation);

    public IAsyncEnumerable<StoredObject> ListAsync(string prefix, string after, CancellationToken cancellation) =>
        _store.ListAsync(prefix, after, cancellation).Select(found => found with { IsCold = IsCold(found.Name) });

    public Task<IReadOnlyList<string>> FoldersAsync(CancellationToken cancellation) => _store.FoldersAsync(cancellation);

    public Task DeleteAsync(string name, CancellationToken cancellation) => _store.DeleteAsync(name, cancellation);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private bool IsCold(string name) => Cold.Contains(name["volume/".Length..]);
}

using Redoubt.Archive;
using Redoubt.Archive.Lineage;
using Redoubt.Archive.Stores;
using Redoubt.Archive.Targets;
using Redoubt.Control.Peers;

namespace Redoubt.Compute.Follow;

/// <summary>Reads the notes that the volumes under the peer's archive URL have stored.</summary>
internal sealed class PeerArchive : IDisposable
{
    /// <summary>The search is repeated, because a peer that rejoins or is created again has a new volume.</summary>
    private const int SearchEveryMs = 30_000, SearchAloneEveryMs = 4_000;

    private readonly IObjectStore _store;
    private readonly ArchiveCatalog _catalog;
    private readonly string _own;
    private List<string> _related = [];
    private long _searchAt;

    /// <exception cref="FormatException">The URL cannot be used.</exception>
    public PeerArchive(string url, string? keyFile, string own)
    {
        _store = ObjectStores.Open(url);
        _own = own;
        Place = (url, keyFile);
        _catalog = new ArchiveCatalog(_store, ObjectSeal.FromFileWhenThere(keyFile));
    }

    public (string Url, string? KeyFile) Place { get; }

    /// <summary>Why a note of the last search could not be read. It may be another cluster's, with another key.</summary>
    public string? Unreadable { get; private set; }

    public static async Task<PeerNote?> ReadNoteAsync(VolumeArchive archive, CancellationToken stop)
    {
        if (await archive.TryReadObjectAsync(PeerNote.Name, stop).ConfigureAwait(false) is not { } json)
        {
            return null;
        }

        return PeerJson.TryParse(json.Span, PeerJson.Default.PeerNote) is { Format: 1 } note && note.Record?.IsValid() != false
            ? note
            : throw new ArchiveException($"the archive's object {PeerNote.Name} is of a newer release");
    }

    /// <summary>Returns the notes that name this volume, and the note of the volume that it follows.</summary>
    public async Task<Dictionary<string, PeerNote>> ReadAsync(string? followed, bool searches, CancellationToken stop)
    {
        searches |= Environment.TickCount64 >= _searchAt;
        if (searches)
        {
            await _catalog.ListAsync(stop).ConfigureAwait(false);
            Unreadable = null;
        }

        var volumes = (searches ? _catalog.Volumes : _related).Append(followed).OfType<string>().Except([_own]).ToList();
        var notes = volumes.Zip(await Task.WhenAll(volumes.Select(volume => ReadAsync(volume, stop))).ConfigureAwait(false))
            .Where(read => read.Second is { } note
                && (read.First == followed || note.Peer == _own || TermRecord.NewestOf(_own, note.Record) is not null))
            .ToDictionary(read => read.First, read => read.Second!);
        if (searches)
        {
            _related = [.. notes.Keys];
            bool isAlone = notes.Values.All(note => note.Role == PeerRoles.Diverged);
            _searchAt = Environment.TickCount64 + (isAlone ? SearchAloneEveryMs : SearchEveryMs);
        }

        return notes;
    }

    public Task<Heartbeat?> HeartbeatAsync(string volume, CancellationToken stop) => Heartbeat.ReadAsync(_catalog.Open(volume), stop);

    public void Dispose() => _store.Dispose();

    private async Task<PeerNote?> ReadAsync(string volume, CancellationToken stop)
    {
        try
        {
            return await ReadNoteAsync(_catalog.Open(volume), stop).ConfigureAwait(false);
        }
        catch (ArchiveException e)
        {
            Unreadable = e.Message;
            return null;
        }
    }
}

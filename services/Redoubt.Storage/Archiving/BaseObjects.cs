using Redoubt.Archive;
using Redoubt.Archive.Bases;

namespace Redoubt.Storage.Archiving;

/// <summary>Names and uploads a group's objects of base backups, and remembers what is stored between attempts. It blocks.</summary>
internal sealed class BaseObjects(VolumeArchive archive, int group, Action<Task> wait)
{
    private Dictionary<string, string> _shared = [];
    private PartUploads? _uploads;
    private ulong _at;
    private CancellationToken _cancellation;

    public VolumeArchive Archive => archive;

    /// <summary>The number of packs that one section of a manifest lists.</summary>
    public int SectionParts { get; init; } = PartSection.MostParts;

    /// <summary>Objects of the newest base backup that are missing or damaged. Their contents are stored again.</summary>
    public HashSet<string> Lost { get; } = [];

    /// <summary>Ids of the objects that any attempt at this LSN has uploaded.</summary>
    public HashSet<string> Uploaded { get; private set; } = [];

    /// <summary>Ids of the objects that this attempt has produced, whether or not the store had them already.</summary>
    public HashSet<string> Made { get; private set; } = [];

    /// <summary>Bytes that this attempt has uploaded.</summary>
    public long Bytes { get; private set; }

    /// <summary>Begins an attempt at the base backup of an LSN.</summary>
    public void Begin(ulong at, CancellationToken cancellation)
    {
        (Uploaded, Made, _shared) = (at == _at ? Uploaded : [], [], []);
        (_at, _cancellation, Bytes) = (at, cancellation, 0);
        _uploads = new PartUploads(wait, (id, bytes) =>
        {
            Bytes += bytes;
            Uploaded.Add(id);
        });
    }

    /// <summary>
    /// Offers the parent's objects for reuse. Those of other base backups are not safe to reuse (<see cref="BaseDrafts"/>).
    /// </summary>
    public void Share(IEnumerable<string> ids)
    {
        foreach (string id in ids)
        {
            _shared[PartId.Hash(id)] = id;
        }
    }

    /// <summary>Starts an upload, unless the store has the contents. A lost object keeps its id, which repairs older bases too.</summary>
    public string Store(ReadOnlyMemory<byte> contents, bool isPacked)
    {
        string hash = archive.IdOf(contents.Span), id = _shared.GetValueOrDefault(hash) ?? PartId.Of(hash, _at);
        if (Made.Add(id) && !Uploaded.Contains(id) && (!_shared.ContainsKey(hash) || Lost.Contains(id)))
        {
            _uploads!.Add(id, contents.Length, archive.PutPartAsync(group, id, contents, isPacked, _cancellation));
        }

        return id;
    }

    public PartListWriter NewList() => new(section => Store(section, isPacked: false), SectionParts);

    public PagePart[] Load(PartList list, PartSection section, CancellationToken cancellation)
    {
        var loading = list.LoadAsync(section, cancellation);
        wait(loading);
        return loading.Result;
    }

    public void Finish() => _uploads!.Finish();

    /// <summary>Records that an object cannot be read back, so that it is uploaded again.</summary>
    public void Lose(string id)
    {
        Lost.Add(id);
        Uploaded.Remove(id);
    }

    /// <summary>Resets the state after the base backup is published.</summary>
    public void End()
    {
        (Uploaded, Made, _shared) = ([], [], []);
        Lost.Clear();
    }
}

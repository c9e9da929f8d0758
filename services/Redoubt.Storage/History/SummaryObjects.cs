using System.Buffers.Binary;
using System.Collections.Concurrent;
using Redoubt.Archive;
using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>Reads and writes the summaries in an archive, and caches their heads. Thread-safe; its methods block.</summary>
/// <remarks>A summary is two objects: its head, and a body with the other sections, each after its length as a little-endian u32.</remarks>
internal sealed class SummaryObjects(VolumeArchive archive)
{
    private const int HeadsAtOnce = 64;

    /// <summary>The summaries that the archive has, each with its head, or with null until that has been read.</summary>
    private readonly ConcurrentDictionary<SummaryName, Summary?> _known = [];

    private volatile Body? _lastRead;

    public ICollection<SummaryName> Names => _known.Keys;

    /// <summary>Lists the archive's summaries into <see cref="Names"/>, and deletes those that end at or below an LSN.</summary>
    public void List(ulong deleteUpTo, CancellationToken cancellation)
    {
        var gone = Names.ToHashSet();
        foreach (var found in archive.ListAsync(SummaryName.Folder, cancellation).ToBlockingEnumerable(cancellation))
        {
            if (SummaryName.Parse(found.Name) is not { } name)
            {
                continue;
            }

            if (name.To <= deleteUpTo)
            {
                archive.DeleteAsync(found.Name, cancellation).GetAwaiter().GetResult();
            }
            else if (found.Name == name.Head && !found.IsCold)
            {
                gone.Remove(name);
                _known.TryAdd(name, null);
            }
        }

        gone.ToList().ForEach(name => _known.TryRemove(name, out _));
    }

    /// <summary>Stores a new summary. The head is written last, because a summary counts as stored once its head is.</summary>
    public void Write(SummaryName name, byte[][] sections, CancellationToken cancellation)
    {
        var body = new byte[sections.Skip(1).Sum(section => sizeof(int) + section.Length)];
        for (int i = 1, at = 0; i < sections.Length; at += sizeof(int) + sections[i++].Length)
        {
            BinaryPrimitives.WriteInt32LittleEndian(body.AsSpan(at), sections[i].Length);
            sections[i].CopyTo(body, at + sizeof(int));
        }

        archive.PutAsync(name.Body, body, cancellation).GetAwaiter().GetResult();
        archive.PutAsync(name.Head, sections[0], cancellation).GetAwaiter().GetResult();
        _known[name] = null;
        _lastRead = new Body(name, body);
    }

    /// <exception cref="SummaryLostException">Some are missing or corrupt, and are forgotten.</exception>
    public List<Summary> Heads(List<SummaryName> names, CancellationToken cancellation)
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = HeadsAtOnce, CancellationToken = cancellation };
        Parallel.ForEachAsync(names.Where(name => _known.GetValueOrDefault(name) is null), options, async (name, token) =>
        {
            if (await TryReadAsync(name, name.Head, token).ConfigureAwait(false) is { } bytes)
            {
                _known[name] = Summary.Read(bytes);
            }
        }).GetAwaiter().GetResult();
        return names.ConvertAll(name => _known.GetValueOrDefault(name) ?? throw Lost(name));
    }

    /// <exception cref="SummaryLostException">It is missing or corrupt, and is forgotten.</exception>
    public byte[] Read(SummaryName name, SummarySection section, CancellationToken cancellation)
    {
        if (_lastRead is not { } body || body.Name != name)
        {
            _lastRead = body = new Body(name, TryReadAsync(name, name.Body, cancellation).GetAwaiter().GetResult() ?? throw Lost(name));
        }

        var rest = body.Bytes.AsSpan();
        for (int i = 1; i < (int)section; i++)
        {
            rest = rest[(sizeof(int) + BinaryPrimitives.ReadInt32LittleEndian(rest))..];
        }

        return rest.Slice(sizeof(int), BinaryPrimitives.ReadInt32LittleEndian(rest)).ToArray();
    }

    private static SummaryLostException Lost(SummaryName name) =>
        new($"the archived summary of the WAL behind {new Lsn(name.From)} does not read back");

    private async Task<byte[]?> TryReadAsync(SummaryName summary, string name, CancellationToken cancellation)
    {
        try
        {
            return (await archive.ReadObjectAsync(name, cancellation).ConfigureAwait(false)).ToArray();
        }
        catch (ArchiveException e) when (!e.IsMismatch)
        {
            _known.TryRemove(summary, out _);
            return null;
        }
    }

    private sealed record Body(SummaryName Name, byte[] Bytes);
}

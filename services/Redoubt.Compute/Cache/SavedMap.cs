using System.Runtime.InteropServices;
using Redoubt.Processes.PageMaps;

namespace Redoubt.Compute.Cache;

/// <summary>
/// A serialized <see cref="PageMap"/> for the next run. That run reads storage at the end of this run's WAL, and none of this run's
/// transactions continues in it, so LSNs and details are left out.
/// </summary>
internal sealed class SavedMap(byte[] bytes)
{
    public byte[] Bytes => bytes;

    /// <summary>Serializes a map. Nothing may change the map meanwhile.</summary>
    /// <param name="map">The processes that used it may have been killed, unless <paramref name="withFiles"/> is set.</param>
    /// <param name="withFiles">Whether to save the files' lengths too.</param>
    public static SavedMap Of(PageMap map, bool withFiles)
    {
        using var saved = new MemoryStream();
        using var writer = new BinaryWriter(saved);
        foreach (var entry in map.Scan())
        {
            if (entry.Number == MapEntry.OfFile)
            {
                if (withFiles && map.NameOf(entry.File) is { } name)
                {
                    writer.Write(true);
                    writer.Write(name);
                    writer.Write(entry.Length);
                }
            }
            else if ((entry.Stored | entry.PagesAbove(PageSum.Absent)) != 0)
            {
                var chunk = new Chunk(entry.File, entry.Number, entry.Sums, entry.Stored, entry.Dirty, entry.Pinned);
                writer.Write(false);
                writer.Write(MemoryMarshal.AsBytes(new ReadOnlySpan<Chunk>(in chunk)));
            }
        }

        return new SavedMap(saved.ToArray());
    }

    /// <summary>Restores the saved state into a map in which no page is local yet.</summary>
    /// <exception cref="IOException">Shared memory is full.</exception>
    public void CopyTo(PageMap map) => Read(map.SetLength, chunk =>
    {
        using var hold = map.Enter(chunk.File, chunk.Number);
        ref var entry = ref hold.Create();
        entry.Sums = chunk.Sums;
        entry.Stored = chunk.Stored;
        entry.Pinned = chunk.Pinned;
        hold.NoteStored(chunk.Dirty);
    });

    /// <exception cref="IOException">The saved map is cut off or damaged.</exception>
    public Dictionary<(FileId File, uint Chunk), ChunkSums> Sums()
    {
        var sums = new Dictionary<(FileId, uint), ChunkSums>();
        Read((_, _) => { }, chunk => sums[(chunk.File, chunk.Number)] = chunk.Sums);
        return sums;
    }

    private void Read(Action<string, long> takeFile, Action<Chunk> takeChunk)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        while (reader.BaseStream.Position < bytes.Length)
        {
            if (reader.ReadBoolean())
            {
                takeFile(reader.ReadString(), reader.ReadInt64());
                continue;
            }

            Chunk chunk = default;
            reader.BaseStream.ReadExactly(MemoryMarshal.AsBytes(new Span<Chunk>(ref chunk)));
            takeChunk(chunk);
        }
    }

    [StructLayout(LayoutKind.Sequential, Pack = 2)]
    private readonly record struct Chunk(FileId File, uint Number, ChunkSums Sums, ushort Stored, ushort Dirty, ushort Pinned);
}

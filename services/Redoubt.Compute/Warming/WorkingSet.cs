using System.Buffers.Binary;
using System.Numerics;
using Redoubt.Wal;

namespace Redoubt.Compute.Warming;

/// <summary>The pages that a compute's clients use. It is advice: a wrong entry costs a fetch, and a missing one a miss.</summary>
/// <remarks>
/// Format 1, little-endian: <c>RDWS</c>, u32 format, u64 system identifier; for each relation u32 tablespace, database and file number and
/// a varint count of extents; for each extent a varint distance from the one before, u8 heat and u64 pages; at the end CRC-32C of it all.
/// </remarks>
internal sealed class WorkingSet
{
    public const uint Format = 1;

    /// <summary>The most extents of a list: 32 GiB of pages in 640 KiB, and never more than 1.7 MiB.</summary>
    public const int MaxExtents = 65_536;

    private const uint Magic = 0x53574452;
    private const int SmallestChange = 32;
    private const int LargeChange = 8_192;
    private const int ChangeShare = 16;

    private readonly HotExtent[] _extents;

    /// <summary>Takes the hottest <see cref="MaxExtents"/> of distinct extents.</summary>
    public WorkingSet(IReadOnlyCollection<HotExtent> extents)
    {
        _extents = extents.Count <= MaxExtents ? [.. extents] : [.. extents.OrderByDescending(e => e.Heat).Take(MaxExtents)];
        _extents.AsSpan().Sort(static (a, b) => a.Key.CompareTo(b.Key));
        Pages = _extents.Sum(e => e.Count);
    }

    public static WorkingSet Empty { get; } = new([]);

    /// <summary>In key order.</summary>
    public IReadOnlyList<HotExtent> Extents => _extents;

    public int Pages { get; }

    /// <exception cref="InvalidDataException">The list is damaged, of another format, or of another database system.</exception>
    public static WorkingSet Decode(ReadOnlySpan<byte> bytes, ulong systemIdentifier)
    {
        if (bytes.Length < sizeof(uint) || Crc32C.Compute(bytes[..^sizeof(uint)]) != BinaryPrimitives.ReadUInt32LittleEndian(bytes[^4..]))
        {
            throw new InvalidDataException("its checksum is wrong");
        }

        using var reader = new BinaryReader(new MemoryStream(bytes[..^sizeof(uint)].ToArray()));
        try
        {
            if (reader.ReadUInt32() != Magic || reader.ReadUInt32() != Format)
            {
                throw new InvalidDataException("its format is unknown");
            }

            if (reader.ReadUInt64() != systemIdentifier)
            {
                throw new InvalidDataException("it belongs to another database system");
            }

            return new WorkingSet(ReadExtents(reader));
        }
        catch (Exception e) when (e is EndOfStreamException or FormatException)
        {
            throw new InvalidDataException("it is malformed", e);
        }
    }

    /// <param name="systemIdentifier">PostgreSQL's system identifier, which restored copies share.</param>
    public byte[] Encode(ulong systemIdentifier)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Magic);
        writer.Write(Format);
        writer.Write(systemIdentifier);
        foreach (var relation in _extents.GroupBy(e => e.Key.Rel))
        {
            writer.Write(relation.Key.SpcOid);
            writer.Write(relation.Key.DbOid);
            writer.Write(relation.Key.RelNumber);
            writer.Write7BitEncodedInt(relation.Count());
            uint next = 0;
            foreach (var extent in relation)
            {
                writer.Write7BitEncodedInt((int)(extent.Key.Number - next));
                writer.Write(extent.Heat);
                writer.Write(extent.Pages);
                next = extent.Key.Number + 1;
            }
        }

        writer.Write(Crc32C.Compute(bytes.GetBuffer().AsSpan(0, (int)bytes.Length)));
        return bytes.ToArray();
    }

    /// <summary>The order of warming: by tier, and within a tier by key, so that requests are long runs.</summary>
    public IEnumerable<HotExtent> HottestFirst() => _extents.OrderByDescending(e => e.Tier);

    /// <summary>True when a sixteenth of the pages has changed, or 64 MiB of them.</summary>
    public bool DiffersMuchFrom(WorkingSet other) =>
        ChangedPages(other) >= Math.Clamp(Math.Max(Pages, other.Pages) / ChangeShare, SmallestChange, LargeChange);

    /// <summary>Counts the pages that only one of two lists has, or whose tiers of heat differ by more than 1.</summary>
    public int ChangedPages(WorkingSet other)
    {
        int changed = Pages + other.Pages;
        for (int i = 0, j = 0; i < _extents.Length && j < other._extents.Length;)
        {
            var (mine, theirs) = (_extents[i], other._extents[j]);
            int order = mine.Key.CompareTo(theirs.Key);
            if (order == 0)
            {
                changed -= BitOperations.PopCount(mine.Pages & theirs.Pages) * (Math.Abs(mine.Tier - theirs.Tier) <= 1 ? 2 : 1);
            }

            i += order <= 0 ? 1 : 0;
            j += order >= 0 ? 1 : 0;
        }

        return changed;
    }

    private static List<HotExtent> ReadExtents(BinaryReader reader)
    {
        var extents = new List<HotExtent>();
        while (reader.BaseStream.Position < reader.BaseStream.Length)
        {
            var rel = new RelFileLocator(reader.ReadUInt32(), reader.ReadUInt32(), reader.ReadUInt32());
            long next = 0;
            for (uint left = (uint)reader.Read7BitEncodedInt(); left > 0; left--)
            {
                long number = next + (uint)reader.Read7BitEncodedInt();
                var key = new ExtentKey(rel, (uint)number);
                if (number > ExtentKey.Last || extents.Count == MaxExtents || (extents.Count > 0 && extents[^1].Key.CompareTo(key) >= 0))
                {
                    throw new FormatException("an extent is out of range or out of order");
                }

                byte heat = reader.ReadByte();
                extents.Add(new HotExtent(key, reader.ReadUInt64(), heat));
                next = number + 1;
            }
        }

        return extents;
    }
}

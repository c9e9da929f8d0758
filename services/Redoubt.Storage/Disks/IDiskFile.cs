namespace Redoubt.Storage.Disks;

/// <summary>An open file. Whatever fails throws <see cref="IOException"/>.</summary>
internal interface IDiskFile : IDisposable
{
    /// <summary>Bytes.</summary>
    long Length { get; }

    /// <summary>Bytes before the first block that is allocated and was never written; the length where that is not known.</summary>
    long WrittenLength => Length;

    /// <summary>Places and lengths of direct writes are multiples of it.</summary>
    int SectorLength => Sectors.Large;

    /// <summary>Gives an empty file a length and its space without writing it. It reads as zeros. False: that cannot be done.</summary>
    bool TryAllocate(long length) => false;

    /// <summary>Frees its space from an offset on, which then reads as zeros. Its length stays. False: that cannot be done.</summary>
    bool TryDeallocate(long from) => false;

    /// <summary>Reads what is there, perhaps less than asked for; 0 at the end.</summary>
    int Read(Span<byte> buffer, long at);

    void Write(ReadOnlySpan<byte> bytes, long at);

    /// <summary>Makes its bytes durable, without its times.</summary>
    void DataSync();

    /// <summary>Makes its bytes and its size durable.</summary>
    void Sync();

    /// <summary>Its bytes need not be kept in memory.</summary>
    void DropCache();
}

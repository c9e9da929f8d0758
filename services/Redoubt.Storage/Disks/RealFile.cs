using Microsoft.Win32.SafeHandles;
using Redoubt.Processes;

namespace Redoubt.Storage.Disks;

/// <summary>A file of the operating system.</summary>
internal sealed class RealFile(SafeFileHandle handle) : IDiskFile
{
    public long Length => RandomAccess.GetLength(handle);

    public long WrittenLength => NativeFile.SeekHole(handle, 0) is >= 0 and var hole ? hole : Length;

    public int SectorLength => Sectors.LengthOf(handle);

    public bool TryAllocate(long length) => NativeFile.Allocate(handle, 0, length);

    public bool TryDeallocate(long from) => NativeFile.PunchHole(handle, from, Length - from);

    public int Read(Span<byte> buffer, long at) => RandomAccess.Read(handle, buffer, at);

    public void Write(ReadOnlySpan<byte> bytes, long at) => RandomAccess.Write(handle, bytes, at);

    public void DataSync() => NativeIo.DataSync(handle);

    public void Sync() => NativeIo.Sync(handle);

    public void DropCache() => NativeIo.DropCache(handle);

    public void Dispose() => handle.Dispose();
}

using Redoubt.Storage.Disks;

namespace Redoubt.Simulation.Machine;

/// <summary>An open file of a <see cref="SimulatedDisk"/>.</summary>
internal sealed class SimulatedFile(SimulatedDisk disk, FileImage file, bool isDirect) : IDiskFile
{
    public long Length => file.Length;

    public int Read(Span<byte> buffer, long at)
    {
        disk.Live();
        return file.Read(buffer, at);
    }

    public void Write(ReadOnlySpan<byte> bytes, long at)
    {
        disk.Write(file, bytes, at, isDirect);
        if (isDirect)
        {
            file.WriteDirect(bytes, at);
        }
        else
        {
            file.Write(bytes, at);
        }
    }

    /// <summary>Like a write of zeros, it is not durable by itself.</summary>
    public bool TryDeallocate(long from)
    {
        disk.Change();
        file.Write(new byte[Math.Max(0, file.Length - from)], from);
        return true;
    }

    public void DataSync()
    {
        disk.Change();
        file.Sync();
    }

    public void Sync() => DataSync();

    public void DropCache()
    {
    }

    public void Dispose()
    {
    }
}

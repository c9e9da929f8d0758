using Microsoft.Win32.SafeHandles;
using Redoubt.Storage.Chain;

namespace Redoubt.Storage.Disks;

/// <summary>
/// What the temporary files of computes hold that their own disks have no room for: bytes at offsets that the compute chooses. The primary and each replica have a file
/// here, without a name: it ends with this process, when its owner trims it to nothing, and when a newer life of its owner comes. Thread-safe.
/// </summary>
/// <param name="folder">On the disk.</param>
/// <param name="disk">While it is nearly full, nothing is taken: log and pages need the room.</param>
internal sealed class SpillFiles(string folder, DiskSpace disk) : IDisposable
{
    /// <summary>The most that is written or read at once.</summary>
    public const int MaxLength = 1 << 20;

    private const ulong MaxOffset = 1UL << 46;
    private const int MostOwners = 256;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (ulong Epoch, SafeFileHandle File)> _files = [];

    /// <summary>The lengths of all files.</summary>
    public long Bytes
    {
        get
        {
            lock (_gate)
            {
                return _files.Count == 0 ? 0 : _files.Values.Sum(f => f.File.IsClosed ? 0 : RandomAccess.GetLength(f.File));
            }
        }
    }

    /// <summary>Writes bytes.</summary>
    /// <param name="owner">A replica's name; empty: the primary.</param>
    /// <param name="epoch">Which of the owner's lives.</param>
    /// <param name="offset">Where.</param>
    /// <param name="contents">The bytes.</param>
    /// <exception cref="IOException">There is no room.</exception>
    /// <exception cref="EpochRefusedException">A newer life has come.</exception>
    public void Write(string owner, ulong epoch, ulong offset, ReadOnlySpan<byte> contents)
    {
        Check(offset, contents.Length);
        if (disk.Room is { State: not DiskState.Ample } room)
        {
            throw new IOException(room.Message);
        }

        RandomAccess.Write(Of(owner, epoch), contents, (long)offset);
    }

    /// <summary>Reads bytes; fewer where the file ends.</summary>
    /// <exception cref="EpochRefusedException">A newer life has come.</exception>
    public byte[] Read(string owner, ulong epoch, ulong offset, int length)
    {
        Check(offset, length);
        byte[] contents = new byte[length];
        int read = RandomAccess.Read(Of(owner, epoch), contents, (long)offset);
        return read == length ? contents : contents[..read];
    }

    /// <summary>Gives the room beyond a length back.</summary>
    /// <exception cref="EpochRefusedException">A newer life has come.</exception>
    public void Trim(string owner, ulong epoch, ulong length)
    {
        Check(length, 0);
        if (length == 0)
        {
            Forget(owner, epoch);
            return;
        }

        var file = Of(owner, epoch);
        if (RandomAccess.GetLength(file) > (long)length)
        {
            RandomAccess.SetLength(file, (long)length);
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            foreach (var (_, file) in _files.Values)
            {
                file.Dispose();
            }
        }
    }

    private static void Check(ulong offset, int length)
    {
        if (offset > MaxOffset || length is < 0 or > MaxLength)
        {
            throw new ArgumentException($"{length} bytes at {offset} are not a valid range of a temporary file");
        }
    }

    private void Forget(string owner, ulong epoch)
    {
        lock (_gate)
        {
            if (_files.TryGetValue(owner, out var known) && known.Epoch <= epoch)
            {
                _files.Remove(owner);
                known.File.Dispose();
            }
        }
    }

    private SafeFileHandle Of(string owner, ulong epoch)
    {
        lock (_gate)
        {
            bool isKnown = _files.TryGetValue(owner, out var known);
            if (isKnown && epoch <= known.Epoch)
            {
                return epoch == known.Epoch ? known.File
                    : throw new EpochRefusedException(known.Epoch, $"epoch {epoch} is fenced: epoch {known.Epoch} has temporary files here");
            }

            if (!isKnown && _files.Count >= MostOwners)
            {
                // Replicas that were killed and never came again.
                var (oldest, life) = _files.Where(f => f.Key.Length > 0).MinBy(f => f.Value.Epoch);
                Forget(oldest, life.Epoch);
            }

            known.File?.Dispose();
            string path = Path.Combine(folder, "spill.tmp");
            var file = File.OpenHandle(path, FileMode.Create, FileAccess.ReadWrite);
            File.Delete(path);
            _files[owner] = (epoch, file);
            return file;
        }
    }
}

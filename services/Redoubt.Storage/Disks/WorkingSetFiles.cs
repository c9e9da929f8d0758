using Google.Protobuf;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;

namespace Redoubt.Storage.Disks;

/// <summary>
/// Stores the lists of pages from which new computes warm their caches: one for the primary, and one for all replicas. The lists are
/// only hints, so they are not synced, and their reader checks them. Thread-safe.
/// </summary>
internal sealed class WorkingSetFiles(string folder)
{
    /// <summary>The largest list in bytes. It is more than a compute ever sends, and less than the limit of a gRPC request.</summary>
    public const int MaxLength = 1_728 << 10;

    private const int MaxFileLength = MaxLength + 64;

    private readonly Lock _gate = new();

    /// <param name="currentEpoch">Is called under the lock, so that a fenced primary's list never overwrites its successor's.</param>
    /// <returns>False if the file cannot be written. The old list then stays.</returns>
    /// <exception cref="ArgumentException">There is no list, or it is too long.</exception>
    /// <exception cref="EpochRefusedException">The primary is fenced.</exception>
    public bool TryWrite(bool ofReplicas, StoredWorkingSet? list, Func<ulong> currentEpoch)
    {
        if (list is not { Contents.Length: > 0 and <= MaxLength })
        {
            throw new ArgumentException($"a working set list must have 1 to {MaxLength} bytes");
        }

        lock (_gate)
        {
            if (!ofReplicas && currentEpoch() is var epoch && list.Epoch < epoch)
            {
                throw new EpochRefusedException(epoch, $"epoch {list.Epoch} is fenced: the current epoch is {epoch}");
            }

            string path = PathOf(ofReplicas), temporary = path + ".tmp";
            try
            {
                File.WriteAllBytes(temporary, list.ToByteArray());
                File.Move(temporary, path, overwrite: true);
                return true;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return false;
            }
        }
    }

    /// <summary>Reads a list. The result is empty if there is none, or its file is unreadable.</summary>
    public StoredWorkingSet Read(bool ofReplicas)
    {
        try
        {
            using var file = new FileStream(PathOf(ofReplicas), FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            return file.Length <= MaxFileLength ? StoredWorkingSet.Parser.ParseFrom(file) : new StoredWorkingSet();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new StoredWorkingSet();
        }
    }

    private string PathOf(bool ofReplicas) => Path.Combine(folder, ofReplicas ? "working-set.replicas" : "working-set.primary");
}

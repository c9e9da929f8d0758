using System.Text;
using Redoubt.Control.Status;

namespace Redoubt.Storage.Disks;

/// <summary>
/// Names the volume that has replaced this one (docs/decisions/0288). It is read at each use, because a user withdraws it by deleting it.
/// </summary>
internal static class SuccessorFile
{
    private static readonly Lock Gate = new();

    /// <returns>Null if the volume has no successor.</returns>
    public static string? Read(string folder) =>
        Path.Combine(folder, StorageReport.SuccessorFile) is var path && File.Exists(path) ? File.ReadAllText(path).Trim() : null;

    /// <exception cref="ArgumentException">The successor is no volume id.</exception>
    public static void Write(string folder, string successor)
    {
        if (!Guid.TryParse(successor, out _))
        {
            throw new ArgumentException("the successor must be a volume id");
        }

        string path = Path.Combine(folder, StorageReport.SuccessorFile), temporary = path + ".tmp";
        lock (Gate)
        {
            using (var file = File.Create(temporary))
            {
                file.Write(Encoding.UTF8.GetBytes(successor + "\n"));
                file.Flush(flushToDisk: true);
            }

            RealDisk.Instance.Move(temporary, path);
            RealDisk.Instance.SyncFolder(folder);
        }
    }
}

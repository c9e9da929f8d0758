using System.Text;
using Redoubt.Control.Status;
using Redoubt.Processes;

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

        lock (Gate)
        {
            DurableFile.Replace(Path.Combine(folder, StorageReport.SuccessorFile), Encoding.UTF8.GetBytes(successor + "\n"));
        }
    }
}

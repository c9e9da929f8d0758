using Redoubt.Processes;

namespace Redoubt.Compute.Volume;

/// <summary>
/// Whether the volume has ever had a database. Empty storage looks the same before the first import and after the loss of all disks, so
/// this is kept outside storage: by the operator, or in a file.
/// </summary>
/// <param name="isKnown">The agent was told so (<c>REDOUBT_VOLUME_EXISTS</c>).</param>
/// <param name="file">Exists once the volume has had a database (<c>REDOUBT_VOLUME_MARKER_FILE</c>); null: there is none.</param>
public sealed class CreationRecord(bool isKnown, string? file)
{
    private volatile bool _exists = isKnown;

    public bool Exists => _exists || File.Exists(file);

    /// <summary>Records, durably, that the volume has a database. Called once its first record is on a write quorum.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public void Record()
    {
        _exists = true;
        if (file is not null && !File.Exists(file))
        {
            File.OpenHandle(file, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite).Dispose();
            NativeIo.SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(file))!);
        }
    }
}

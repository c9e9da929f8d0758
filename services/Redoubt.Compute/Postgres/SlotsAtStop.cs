using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// The replication slots as a clean stop has saved them. pgshim could not log those files, because no WAL may be written during the
/// shutdown checkpoint.
/// </summary>
internal static class SlotsAtStop
{
    /// <summary>Skips damaged files. One must not replace the file in storage, or PostgreSQL would not start on any disk.</summary>
    public static List<(string Name, byte[] State)> Intact(string root) =>
        VolumeMinimums.Slots(root).FindAll(slot => KeptFile.IsIntact(slot.State));

    /// <summary>Records that continue the log one after the other.</summary>
    /// <param name="control">State at the end of the log. The caller applies each record to it.</param>
    public static IEnumerable<MadeRecord> Records(ControlState control, string root)
    {
        foreach (var (name, state) in Intact(root))
        {
            // Decoding resumes with this snapshot, which a WAL sender may have saved during the shutdown. The log may end between the two.
            ulong restart = KeptFile.RestartOf(state).Value;
            string snapshot = $"{KeptFile.Snapshots}{restart >> 32:X}-{(uint)restart:X}.snap";
            string path = Path.Combine(root, snapshot);
            if (File.Exists(path) && File.ReadAllBytes(path) is var contents && KeptFile.IsIntact(contents))
            {
                yield return KeptFile.Here(control, snapshot, contents);
            }

            yield return KeptFile.Here(control, KeptFile.PathOfSlot(name), state);
        }
    }
}

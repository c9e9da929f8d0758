using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// The replication slots as a clean stop has saved them. pgshim could not log those files, because no WAL may be written during the
/// shutdown checkpoint.
/// </summary>
internal static class SlotsAtStop
{
    /// <summary>Records that continue the log one after the other.</summary>
    /// <param name="control">State at the end of the log; the taker of each record applies it.</param>
    /// <param name="root">The data directory.</param>
    public static IEnumerable<MadeRecord> Records(ControlState control, string root)
    {
        foreach (var (name, state) in VolumeMinimums.Slots(root))
        {
            // Decoding resumes with this snapshot, which a WAL sender may have saved during the shutdown. The log may end between the two.
            ulong restart = KeptFile.RestartOf(state).Value;
            string snapshot = $"{KeptFile.Snapshots}{restart >> 32:X}-{(uint)restart:X}.snap";
            if (File.Exists(Path.Combine(root, snapshot)))
            {
                yield return KeptFile.Here(control, snapshot, File.ReadAllBytes(Path.Combine(root, snapshot)));
            }

            yield return KeptFile.Here(control, KeptFile.PathOfSlot(name), state);
        }
    }
}

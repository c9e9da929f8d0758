using Redoubt.Compute.Cache;
using Redoubt.Processes.PageMaps;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// Logs the exact values of the sequences that a server has advanced, after it has stopped cleanly. A sequence's WAL record reserves up to
/// 32 values ahead, and storage has only that, so another compute would otherwise skip those values.
/// </summary>
/// <remarks>
/// The local pages stay as they are. Their LSNs are below the checkpoint that follows, so the next <c>nextval</c> writes a record.
/// </remarks>
internal static class ExactSequences
{
    /// <summary>Reads the pages at once. Each record is made when the one before has been applied.</summary>
    /// <param name="control">State at the end of the WAL, from a control file that says "shut down".</param>
    /// <param name="facts">Must have followed all of the server's WAL.</param>
    /// <param name="map">A page that fails its checksum is left out, so its sequence skips the reserved values.</param>
    public static IEnumerable<MadeRecord> Records(ControlState control, LogFacts facts, string root, PageMap map)
    {
        var tuples = new List<(RelFileLocator Rel, byte[] Tuple)>();
        byte[] page = new byte[PageRedo.PageSize];
        foreach (var (rel, end) in facts.Sequences())
        {
            string name = RelPath.RelationFile(control.Version, rel, Fork.Main), path = Path.Combine(root, name);
            if (!File.Exists(path))
            {
                continue;
            }

            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            if (map.TryRead(file, FileId.Of(name), 0, page) && SequencePage.ExactTuple(page, end) is { } tuple)
            {
                tuples.Add((rel, tuple));
            }
        }

        return tuples.Select(one => SequencePage.Record(control, one.Rel, one.Tuple));
    }
}

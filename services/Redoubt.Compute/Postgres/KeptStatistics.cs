using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// What PostgreSQL counted (<c>pg_stat_*</c>, <c>pg_stat_statements</c>) and the list of <c>pg_prewarm</c>: it writes them when it ends cleanly, after its last record. They go into the log
/// behind it, so that a compute with another disk goes on with them as a stock server does. After a crash they count for nothing, as there.
/// </summary>
internal static class KeptStatistics
{
    private const string Prewarm = "autoprewarm.blocks";
    private const string Folder = KeptFile.Statistics;
    internal const string List = Folder + ".list";
    private const int PartLength = 256 << 10;

    /// <summary>Says it in records that continue the log one after the other. A shutdown checkpoint must follow, and nothing else.</summary>
    /// <param name="control">State at the end of the log; the taker of each record applies it.</param>
    /// <param name="root">The data directory.</param>
    /// <param name="more">Further files that count as long as the statistics do.</param>
    public static IEnumerable<MadeRecord> Records(ControlState control, string root, IEnumerable<(string Name, byte[] Contents)> more)
    {
        var list = new StringBuilder();
        var files = Directory.GetFiles(Path.Combine(root, Folder)).Append(Path.Combine(root, Prewarm)).Where(File.Exists)
            .Order(StringComparer.Ordinal).Select(file => (Path.GetFileName(file), File.ReadAllBytes(file)));
        foreach (var (name, contents) in more.Concat(files))
        {
            for (int part = 0; part * PartLength < contents.Length; part++)
            {
                yield return KeptFile.Here(control, PartOf(name, part), contents.AsSpan(part * PartLength, Math.Min(PartLength, contents.Length - (part * PartLength))));
            }

            list.Append(CultureInfo.InvariantCulture, $"{name}\n{contents.Length}\n");
        }

        // Where the checkpoint will begin: the record that says it is as long whatever it says.
        byte[] said = [.. new byte[sizeof(ulong)], .. Encoding.UTF8.GetBytes(list.ToString())];
        BinaryPrimitives.WriteUInt64LittleEndian(said, WalAddress.NextRecordStart(KeptFile.Here(control, List, said).End).Value);
        yield return KeptFile.Here(control, List, said);
    }

    /// <summary>Whether a record is the last of <see cref="Records"/>.</summary>
    public static bool IsList(MadeRecord record) => KeptFile.Sets(record.AsRead, List, out _);

    /// <summary>Only a checkpoint follows statistics that count, so they were kept after this LSN.</summary>
    public static ulong EarliestFor(ulong walEnd) => walEnd - Math.Min(walEnd, WalAddress.PageSize);

    /// <summary>The files that a clean stop has left.</summary>
    /// <param name="files">All small files of the volume; every group has them.</param>
    /// <param name="last">Start of the last record of the log: when it is not the checkpoint of that stop, there are none.</param>
    /// <returns>Paths relative to the data directory.</returns>
    public static IReadOnlyList<(string Path, byte[] Contents)> Find(IReadOnlyList<(string Path, ReadOnlyMemory<byte> Contents)> files, Lsn last)
    {
        var kept = files.Where(f => f.Path.StartsWith(Folder, StringComparison.Ordinal)).DistinctBy(f => f.Path).ToDictionary(f => f.Path, f => f.Contents, StringComparer.Ordinal);
        if (!kept.TryGetValue(List, out var list) || list.Length < sizeof(ulong) || BinaryPrimitives.ReadUInt64LittleEndian(list.Span) != last.Value)
        {
            return [];
        }

        return [.. Encoding.UTF8.GetString(list.Span[sizeof(ulong)..]).Split('\n', StringSplitOptions.RemoveEmptyEntries).Chunk(2).Select(file =>
        {
            var contents = new byte[int.Parse(file[1], CultureInfo.InvariantCulture)];
            for (int part = 0; part * PartLength < contents.Length; part++)
            {
                kept[PartOf(file[0], part)].Span.CopyTo(contents.AsSpan(part * PartLength));
            }

            return (file[0] == Prewarm ? Prewarm : Folder + file[0], contents);
        })];
    }

    private static string PartOf(string name, int part) => string.Create(CultureInfo.InvariantCulture, $"{Folder}{name}/{part}");
}

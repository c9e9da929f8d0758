using System.Globalization;
using System.Text;
using Redoubt.Compute.Records;
using Redoubt.Wal;

namespace Redoubt.Compute.Copies;

/// <summary>
/// The volume's record of the copies that have disabled its subscriptions, oldest first. It is a <see cref="KeptFile"/>, so it travels with
/// snapshots, archives and followers. Format 1: a line <c>1</c>, then a line <c>copy-id first-xid end-xid</c> for each copy.
/// </summary>
/// <param name="Holds">The holds, of which only the last can be unfinished.</param>
internal sealed record HoldRecord(IReadOnlyList<HoldRecord.Hold> Holds)
{
    /// <summary>Stored among the statistics, because storage of earlier releases keeps files only in folders that it knows.</summary>
    public const string Path = KeptFile.Statistics + ".holds";

    private const string Format = "1";
    private const int MostHolds = 32;

    /// <summary>Reads the record from the small files of a volume. Returns an empty record if there is none.</summary>
    /// <exception cref="InvalidOperationException">It is damaged, or of a newer release.</exception>
    public static HoldRecord Find(IEnumerable<(string Path, ReadOnlyMemory<byte> Contents)> files)
    {
        var contents = files.FirstOrDefault(file => file.Path == Path).Contents;
        return Encoding.UTF8.GetString(contents.Span).Split('\n', StringSplitOptions.RemoveEmptyEntries) switch
        {
            [] => new HoldRecord([]),
            [Format, .. var lines] => new HoldRecord([.. lines.Select(Parse)]),
            _ => throw KeptRecord.Unknown(Path),
        };
    }

    /// <summary>The hold of a copy; null when it has not begun.</summary>
    public Hold? Of(Guid copy) => Holds is [.., var last] && last.Copy == copy ? last : null;

    /// <summary>Returns the record with a hold added. It replaces the same copy's unfinished hold.</summary>
    public HoldRecord With(Hold hold)
    {
        // An earlier hold is unfinished if the source was copied in the middle of it. Its transaction IDs then end where this copy's begin.
        var earlier = Holds.SkipLast(Of(hold.Copy) is null ? 0 : 1).Select(h => h.IsFinished ? h : h with { End = hold.First });
        return new HoldRecord([.. earlier.Append(hold).TakeLast(MostHolds)]);
    }

    /// <summary>Whether a row with this <c>xmin</c> was written by a hold.</summary>
    public bool Wrote(uint xmin) => Holds.Any(h => h.IsFinished && unchecked(xmin - (uint)h.First) < h.End - h.First);

    public byte[] Encode() => Encoding.UTF8.GetBytes(
        $"{Format}\n{string.Concat(Holds.Select(h => string.Create(CultureInfo.InvariantCulture, $"{h.Copy:D} {h.First} {h.End}\n")))}");

    private static Hold Parse(string line) =>
        line.Split(' ') is [var copy, var first, var end] && Guid.TryParse(copy, out var id)
        && ulong.TryParse(first, CultureInfo.InvariantCulture, out var from)
        && ulong.TryParse(end, CultureInfo.InvariantCulture, out var to)
            ? new Hold(id, from, to)
            : throw KeptRecord.Unknown(Path);

    /// <param name="First">The first full transaction id that the hold could use.</param>
    /// <param name="End">The first full transaction id after the hold; 0 while the hold is unfinished.</param>
    internal sealed record Hold(Guid Copy, ulong First, ulong End)
    {
        public bool IsFinished => End != 0;
    }
}

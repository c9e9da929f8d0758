using System.Text;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Records;
using Redoubt.Wal;

namespace Redoubt.Compute.Copies;

/// <summary>
/// Marks a copy that refuses outbound connections (docs/decisions/0162). A copy without the mark has served under an earlier release, and
/// may have replaced its original long ago. Format 1 of this <see cref="KeptFile"/>: a line <c>1</c>, then the id of the copy.
/// </summary>
internal static class IsolationRecord
{
    /// <summary>Separate from <see cref="HoldRecord"/>, whose format earlier releases must still read.</summary>
    public const string Path = KeptFile.Statistics + ".isolated";

    private const string Format = "1";

    /// <summary>The id of the copy if its outbound connections are refused; otherwise null.</summary>
    /// <exception cref="InvalidOperationException">A record is of a newer release.</exception>
    public static Guid? IsolatedCopy(Guid? copy, bool isBranch, IReadOnlyList<(string Path, ReadOnlyMemory<byte> Contents)> files) =>
        copy is { } id && (isBranch || HoldRecord.Find(files).Of(id) is null || Find(files) == id) ? id : null;

    /// <summary>
    /// The records that must continue the log before a copy's hold begins; each is applied before the next is made. The original's slots
    /// go, also from <paramref name="files"/>: a consumer that has read beyond the fork would skip the copy's first commits.
    /// </summary>
    public static IEnumerable<MadeRecord> Begin(
        ComputeOptions options, List<(string Path, ReadOnlyMemory<byte> Contents)> files, ControlState control)
    {
        if (options is not { CopyId: { } copy, Branch: null } || HoldRecord.Find(files).Of(copy) is not null)
        {
            yield break;
        }

        foreach (var slot in files.FindAll(file => KeptFile.SlotOf(file.Path) is not null))
        {
            files.Remove(slot);
            yield return KeptFile.Gone(control, slot.Path);
        }

        yield return KeptFile.Here(control, Path, Encoding.UTF8.GetBytes($"{Format}\n{copy:D}\n"));
    }

    private static Guid? Find(IEnumerable<(string Path, ReadOnlyMemory<byte> Contents)> files)
    {
        var contents = files.FirstOrDefault(file => file.Path == Path).Contents;
        return Encoding.UTF8.GetString(contents.Span).Split('\n', StringSplitOptions.RemoveEmptyEntries) switch
        {
            [] => null,
            [Format, var copy] when Guid.TryParse(copy, out var id) => id,
            _ => throw KeptRecord.Unknown(Path),
        };
    }
}

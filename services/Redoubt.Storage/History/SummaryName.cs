using System.Globalization;

namespace Redoubt.Storage.History;

/// <summary>Names the two objects of an archived summary: its head, and its other sections.</summary>
/// <param name="To">A multiple of <see cref="Summaries.Stride"/>, unless the summary is only in memory.</param>
/// <param name="Origin">It knows all that its transactions wrote from this LSN on.</param>
internal readonly record struct SummaryName(ulong From, ulong To, ulong Origin)
{
    /// <summary>The number is the format.</summary>
    public const string Folder = "summary/1/";

    public string Head => $"{Folder}{To:x16}-{From:x16}-{Origin:x16}-head";

    public string Body => $"{Folder}{To:x16}-{From:x16}-{Origin:x16}-body";

    /// <summary>Reads the name of either object; null: it is neither.</summary>
    public static SummaryName? Parse(string name) =>
        name[Folder.Length..].Split('-') is [var to, var from, var origin, "head" or "body"]
        && (Number(from), Number(to), Number(origin)) is ({ } first, { } last, { } known) && first < last
            ? new SummaryName(first, last, known)
            : null;

    private static ulong? Number(string text) =>
        ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong value) ? value : null;
}

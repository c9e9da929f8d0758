using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;

namespace Redoubt.WebConsole.Model;

/// <summary>Removes misleading parts from a status's values before a page shows them.</summary>
internal static partial class Reported
{
    /// <summary>A process reports the invalid LSN while it does not know the real one.</summary>
    public static string? Lsn(string? lsn) => lsn == "0/0" ? null : lsn;

    /// <summary>An object store's error names the object of the failed request, which is long and changes with each attempt.</summary>
    [return: NotNullIfNotNull(nameof(text))]
    public static string? WithoutObjectKeys(string? text) =>
        text is null ? null : ObjectKey().Replace(text, key => key.Groups["alone"].Success ? "" : "…");

    /// <summary>An archive's keys begin with the volume's ID. One that stands alone before its reason goes with its colon.</summary>
    [GeneratedRegex(@"(?<alone>(?<![^\s(])[\da-f]{8}-[\da-f-]{27}/[^\s:']*: )|[\da-f]{8}-[\da-f-]{27}/[^\s:']+")]
    private static partial Regex ObjectKey();
}

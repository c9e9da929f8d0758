using System.Globalization;

namespace Redoubt.Processes;

/// <summary>Formats a count with its noun, for messages.</summary>
public static class Plural
{
    /// <summary>A number with its noun: <c>1 copy</c>, <c>6 copies</c>.</summary>
    /// <param name="many">Its plural; null when that only adds an s.</param>
    public static string Of(long count, string one, string? many = null) =>
        string.Create(CultureInfo.InvariantCulture, $"{count} {(count == 1 ? one : many ?? one + "s")}");
}

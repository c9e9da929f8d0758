using System.Globalization;

namespace Redoubt.Archive;

/// <summary>Names that go on, after a prefix, with an LSN and a Unix time in milliseconds: both hexadecimal, separated by a dash.</summary>
internal static class LsnAndTime
{
    /// <summary>Reads a name; null: it is none of these.</summary>
    public static (ulong Lsn, DateTimeOffset Time)? Parse(string name, string prefix)
    {
        string[] fields = name.StartsWith(prefix, StringComparison.Ordinal) ? name[prefix.Length..].Split('-') : [];
        return fields.Length >= 2
            && ulong.TryParse(fields[0], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong lsn)
            && ulong.TryParse(fields[1], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong ms)
            && ms <= (ulong)DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
                ? (lsn, DateTimeOffset.FromUnixTimeMilliseconds((long)ms))
                : null;
    }
}

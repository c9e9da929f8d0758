using System.Globalization;

namespace Redoubt.Archive;

/// <summary>Parses object names of the form PREFIX LSN-TIME. Both are hexadecimal, and the time is in Unix milliseconds.</summary>
internal static class LsnAndTime
{
    /// <summary>Returns null for a name of another form.</summary>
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

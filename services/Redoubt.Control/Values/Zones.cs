using System.Globalization;
using System.Security;

namespace Redoubt.Control.Values;

/// <summary>Looks up time zones by their abbreviation, or by their name in the system's tz database.</summary>
internal static class Zones
{
    /// <summary>The offset of an abbreviation that means the same in the tz database and in PostgreSQL's default set.</summary>
    public static TimeSpan? OffsetOf(string abbreviation) => HoursOf(abbreviation) is { } hours ? TimeSpan.FromHours(hours) : null;

    /// <summary>What to write for an abbreviation that the tz database uses for several offsets; null for any other word.</summary>
    public static string? MeaningsOf(string abbreviation) => abbreviation.ToUpperInvariant() switch
    {
        "CST" => "-06 (America/Chicago), +08 (Asia/Shanghai) or -05 (America/Havana)",
        "CDT" => "-05 (America/Chicago) or -04 (America/Havana)",
        "IST" => "+05:30 (Asia/Kolkata), +02 (Asia/Jerusalem) or +01 (Europe/Dublin)",
        "PST" => "-08 (America/Los_Angeles) or +08 (Asia/Manila)",
        _ => null,
    };

    /// <summary>The zone with a name such as <c>Europe/Berlin</c>, ignoring case; null when there is none.</summary>
    public static TimeZoneInfo? Find(string name)
    {
        try
        {
            return TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone)
                ? zone
                : TimeZoneInfo.GetSystemTimeZones().FirstOrDefault(known => known.Id.Equals(name, StringComparison.OrdinalIgnoreCase));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or SecurityException)
        {
            return null;
        }
    }

    /// <summary>The offsets in force a day before and a day after a local time, and those of them with which the zone has it.</summary>
    /// <remarks><see cref="TimeZoneInfo.IsInvalidTime"/> knows daylight saving only, not a change of the standard offset.</remarks>
    public static (TimeSpan[] Near, TimeSpan[] Valid) OffsetsAt(TimeZoneInfo zone, DateTime local)
    {
        var asUtc = new DateTimeOffset(local, TimeSpan.Zero);
        TimeSpan[] near = [.. new[] { asUtc.AddDays(-1), asUtc.AddDays(1) }.Select(zone.GetUtcOffset).Distinct()];
        return (near, [.. near.Where(offset => zone.GetUtcOffset(asUtc - offset) == offset)]);
    }

    /// <summary>Formats an offset as <c>+01</c> or <c>-03:30</c>.</summary>
    public static string Format(TimeSpan offset) =>
        (offset < TimeSpan.Zero ? "-" : "+") + offset.ToString(offset.Minutes == 0 ? "hh" : @"hh\:mm", CultureInfo.InvariantCulture);

    private static double? HoursOf(string abbreviation) => abbreviation.ToUpperInvariant() switch
    {
        "HST" => -10,
        "AKST" => -9,
        "AKDT" => -8,
        "PDT" or "MST" => -7,
        "MDT" => -6,
        "EST" => -5,
        "EDT" or "AST" => -4,
        "NST" => -3.5,
        "ADT" or "BRT" => -3,
        "NDT" => -2.5,
        "Z" or "ZULU" or "UTC" or "UT" or "UCT" or "GMT" or "WET" => 0,
        "CET" or "MET" or "MEZ" or "BST" or "WAT" => 1,
        "CEST" or "MEST" or "MESZ" or "EET" or "SAST" => 2,
        "EEST" or "EAT" or "IDT" or "MSK" => 3,
        "PKT" => 5,
        "NPT" => 5.75,
        "ICT" => 7,
        "HKT" or "AWST" or "SGT" or "MYT" or "PHT" => 8,
        "JST" or "KST" => 9,
        "ACST" => 9.5,
        "AEST" => 10,
        "ACDT" => 10.5,
        "AEDT" => 11,
        "NZST" => 12,
        "NZDT" => 13,
        _ => null,
    };
}

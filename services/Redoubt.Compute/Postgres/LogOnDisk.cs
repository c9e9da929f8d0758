using System.Globalization;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// Keeps PostgreSQL's own log files to an eighth of the disk: nothing here needs them for long, and pages have the better use for the room. A replication slot
/// whose consumer does not come may hold a quarter; PostgreSQL gives it up then, before the disk is full and every commit waits.
/// </summary>
internal static class LogOnDisk
{
    private const int Share = 8;
    private const int ShareOfSlots = 4;
    private const long Default = 1024;
    private const long Least = 32; // two files, min_wal_size
    private static readonly (string Name, double Mib)[] Units = [("kB", 1.0 / 1024), ("MB", 1), ("GB", 1024), ("TB", 1024 * 1024), ("B", 1.0 / (1024 * 1024))];

    /// <summary>Bytes of log that are kept as long as there is room for anything.</summary>
    /// <param name="disk">Bytes that there are for everything.</param>
    public static long Most(long disk) => Math.Max(Least << 20, disk / Share);

    /// <summary>What must be set besides the user's parameters.</summary>
    /// <param name="user">Those.</param>
    /// <param name="disk">Bytes that there are for everything.</param>
    public static IEnumerable<(string Name, string Value)> Parameters(IReadOnlyDictionary<string, string> user, long disk)
    {
        long most = Most(disk) >> 20;
        string? asked = user.GetValueOrDefault("max_wal_size");
        if (disk < long.MaxValue && !user.ContainsKey("max_slot_wal_keep_size"))
        {
            yield return ("max_slot_wal_keep_size", string.Create(CultureInfo.InvariantCulture, $"{Math.Max(2 * Least, (disk >> 20) / ShareOfSlots)}MB"));
        }

        if ((asked is null ? Default : Mib(asked)) > most)
        {
            yield return ("max_wal_size", string.Create(CultureInfo.InvariantCulture, $"{most}MB"));
            yield return ("min_wal_size", string.Create(CultureInfo.InvariantCulture, $"{Least}MB"));
            yield return ("wal_recycle", "off"); // a new file takes what is written to it, an old one all of its length
        }
    }

    /// <summary>PostgreSQL's own way to write it: MB where there is no unit. What it does not take, it will refuse itself.</summary>
    private static double Mib(string value)
    {
        string plain = value.Trim();
        foreach (var (name, mib) in Units)
        {
            if (plain.EndsWith(name, StringComparison.Ordinal))
            {
                return Number(plain[..^name.Length]) * mib;
            }
        }

        return Number(plain);
    }

    private static double Number(string text) => double.TryParse(text, CultureInfo.InvariantCulture, out double number) ? number : 0;
}

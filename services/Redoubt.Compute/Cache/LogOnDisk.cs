using System.Globalization;
using Redoubt.Control.Postgres;

namespace Redoubt.Compute.Cache;

/// <summary>
/// Keeps PostgreSQL's own log files to an eighth of the disk: nothing here needs them for long, and pages have the better use for the room. A replica's slot
/// whose consumer does not come may hold a quarter; PostgreSQL gives it up then. Storage keeps the log of a primary's slots.
/// </summary>
internal static class LogOnDisk
{
    private const int Share = 8;
    private const int ShareOfSlots = 4;
    private const long Default = 1024;
    private const long Least = 32; // two files, min_wal_size

    /// <summary>Bytes of log that are kept as long as there is room for anything.</summary>
    /// <param name="disk">Bytes that there are for everything.</param>
    public static long Most(long disk) => Math.Max(Least << 20, disk / Share);

    /// <summary>What must be set besides the user's parameters.</summary>
    /// <param name="user">Those.</param>
    /// <param name="disk">Bytes that there are for everything.</param>
    /// <param name="isReplica">Its slots have only this disk.</param>
    public static IEnumerable<(string Name, string Value)> Parameters(IReadOnlyDictionary<string, string> user, long disk, bool isReplica)
    {
        long most = Most(disk) >> 20;
        string? asked = user.GetValueOrDefault("max_wal_size");
        if (isReplica && disk < long.MaxValue && !user.ContainsKey("max_slot_wal_keep_size"))
        {
            yield return ("max_slot_wal_keep_size", string.Create(CultureInfo.InvariantCulture, $"{Math.Max(2 * Least, (disk >> 20) / ShareOfSlots)}MB"));
        }

        if ((asked is null ? Default : ParameterValue.Mib(asked)) > most)
        {
            yield return ("max_wal_size", string.Create(CultureInfo.InvariantCulture, $"{most}MB"));
            yield return ("min_wal_size", string.Create(CultureInfo.InvariantCulture, $"{Least}MB"));
            yield return ("wal_recycle", "off"); // a new file takes what is written to it, an old one all of its length
        }
    }

    /// <summary>Which of the user's sizes the disk cannot give.</summary>
    /// <param name="user">The user's parameters.</param>
    /// <param name="disk">Bytes that there are for everything.</param>
    public static IEnumerable<string> Warnings(IReadOnlyDictionary<string, string> user, long disk)
    {
        long most = Most(disk) >> 20;
        bool isLowered = (ParameterValue.Mib(user.GetValueOrDefault("max_wal_size")) ?? Default) > most;
        foreach (var (name, value) in user)
        {
            double? mib = ParameterValue.Mib(value);
            string? warning = name switch
            {
                "max_wal_size" when isLowered => $"it is lowered to {most}MB, an eighth of the compute's disk; raise spec.compute.cacheSize for more",
                "min_wal_size" when isLowered && mib > Least => $"it is lowered to {Least}MB, because max_wal_size is limited by the compute's disk",
                "wal_recycle" when isLowered && ParameterValue.IsOn(value) => "it is turned off, because max_wal_size is limited by the compute's disk",
                _ => null,
            };
            if (warning is not null)
            {
                yield return ParameterWarnings.Sentence(name, value, warning);
            }
        }
    }
}

using System.Globalization;
using Redoubt.Control.Postgres;

namespace Redoubt.Control.Imports;

/// <summary>Raises PostgreSQL's replication limits during a logical import or export, which takes one of each for every database.</summary>
internal static class ImportParameters
{
    /// <summary>How much is added to PostgreSQL's default of each limit.</summary>
    public const int Databases = 64;

    private static readonly (string Name, int Default, int Since)[] Limits =
    [
        ("max_replication_slots", 10, 0), ("max_wal_senders", 10, 0), ("max_logical_replication_workers", 4, 0),
        ("max_worker_processes", 8, 0), ("max_active_replication_origins", 10, 18),
    ];

    /// <summary>The value that a parameter has at least; 0 for one that is not raised.</summary>
    public static int Least(string name) => Limits.Where(limit => limit.Name == name).Sum(limit => limit.Default + Databases);

    /// <summary>The names that a major version has.</summary>
    public static IEnumerable<string> Names(int major) => Limits.Where(limit => major >= limit.Since).Select(limit => limit.Name);

    /// <summary>Raises the limits that are missing or below <see cref="Least"/>.</summary>
    public static void Raise(IDictionary<string, string> parameters, int major)
    {
        foreach (string name in Names(major))
        {
            if (!parameters.TryGetValue(name, out string? given) || ParameterValue.Number(given) < Least(name))
            {
                parameters[name] = Least(name).ToString(CultureInfo.InvariantCulture);
            }
        }
    }
}

using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench;

/// <summary>A figure by role, of both sides: roles that do the same stand beside each other.</summary>
internal static class RoleParts
{
    private const string Total = "all of that together";

    private static readonly (string Name, string[] Ours, string[] Theirs)[] Pairs =
    [
        ("backends", [Roles.Backends], [Roles.Backends]),
        ("other PostgreSQL processes", [Roles.OtherPostgres], [Roles.OtherPostgres]),
        ("agent | walsenders", [Roles.Agent], [Roles.WalSenders]),
        ("storage | standbys", [Roles.Storage], [Roles.WalReceivers, Roles.StandbyStartups, Roles.StandbyRest]),
        ("  standbys: walreceivers", [], [Roles.WalReceivers]),
        ("  standbys: startup (redo)", [], [Roles.StandbyStartups]),
        ("  standbys: rest", [], [Roles.StandbyRest]),
        (Total, [Roles.Backends, Roles.OtherPostgres, Roles.WalSenders, Roles.Agent, Roles.Storage], [Roles.Backends, Roles.OtherPostgres, Roles.WalSenders, Roles.WalReceivers, Roles.StandbyStartups, Roles.StandbyRest]),
        ("pgbench", [Roles.PgBench], [Roles.PgBench]),
    ];

    /// <summary>A figure of some roles together; null when none of them exists.</summary>
    internal delegate double? Figure(params ReadOnlySpan<string> roles);

    /// <summary>Adds a part for each pair of roles.</summary>
    public static void Add(BenchReport report, string of, string what, string unit, Figure ours, Figure theirs, string? label = null)
    {
        foreach (var (name, mine, peers) in Pairs)
        {
            // The baseline may be a Redoubt cluster too.
            if (((mine.Length > 0 ? ours(mine) : null), theirs([.. peers.Union(mine)])) is var (our, their) && (our ?? their) is not null)
            {
                string part = $"{what}: {name}", shown = $"{label ?? what}: {(name == Total ? "total" : name)}";
                report.AddPart(of, part, unit, our, their, label: shown == part ? null : shown);
            }
        }
    }

    /// <summary>The sum of a figure over some roles; null when none of them is there.</summary>
    public static double? Sum<T>(IReadOnlyDictionary<string, T>? of, Func<T, double> figure, params ReadOnlySpan<string> roles)
    {
        double? sum = null;
        foreach (string role in roles)
        {
            if (of is not null && of.TryGetValue(role, out var value))
            {
                sum = (sum ?? 0) + figure(value);
            }
        }

        return sum;
    }
}

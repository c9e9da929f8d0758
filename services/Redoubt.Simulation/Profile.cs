namespace Redoubt.Simulation;

/// <summary>The kind of schedule that a seed produces.</summary>
/// <param name="Name">As in <c>--profile</c>.</param>
/// <param name="Faults">For how long faults are injected.</param>
/// <param name="LastWrites">For how long the last writer writes afterwards.</param>
/// <param name="IsLight">Short outages, frequent recoveries, few records and no archive.</param>
/// <param name="BranchesEvery">One seed in so many has branches.</param>
public sealed record Profile(string Name, TimeSpan Faults, TimeSpan LastWrites, bool IsLight, int BranchesEvery)
{
    /// <summary>Long histories with trimming, rebuilds and the archive.</summary>
    public static Profile Full { get; } = new("full", TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(5), IsLight: false, 37);

    /// <summary>Short histories of recoveries and membership changes.</summary>
    public static Profile Light { get; } = new("light", TimeSpan.FromSeconds(2.5), TimeSpan.FromSeconds(0.3), IsLight: true, 61);

    /// <summary>Light histories that all have a tree of branches.</summary>
    public static Profile Branches { get; } = new("branches", TimeSpan.FromSeconds(6), TimeSpan.FromSeconds(0.3), IsLight: true, 1);

    /// <summary>Long histories of six copies whose layout of pages keeps changing, with the real retention of the log.</summary>
    public static Profile Shards { get; } = new("shards", TimeSpan.FromSeconds(12), TimeSpan.FromSeconds(1), IsLight: false, 5);

    /// <summary>Light histories of a root that is restored from a snapshot meanwhile.</summary>
    public static Profile Restores { get; } = new("restores", TimeSpan.FromSeconds(7), TimeSpan.FromSeconds(0.3), IsLight: true, 4);

    /// <summary>Long histories whose archive has a short retention, several writers, late requests, losses and wrong clocks.</summary>
    public static Profile Archives { get; } =
        new("archives", TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(2), IsLight: false, int.MaxValue);

    /// <summary>Light histories of several volumes that share the nodes of a pool.</summary>
    public static Profile Pools { get; } = new("pools", TimeSpan.FromSeconds(12), TimeSpan.FromSeconds(0.3), IsLight: true, 12);

    /// <summary>The profile of a name; null: there is none.</summary>
    public static Profile? Named(string name) =>
        Array.Find([Full, Light, Branches, Shards, Restores, Archives, Pools], p => p.Name == name);
}

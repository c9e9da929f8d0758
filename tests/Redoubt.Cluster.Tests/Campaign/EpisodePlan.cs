namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>The cluster of an episode, and the features from which it draws its steps.</summary>
/// <param name="Seed">Chooses all steps. Their timing differs from run to run.</param>
/// <param name="Features">No step of another feature is drawn.</param>
/// <param name="Rounds">Eight have each errand once.</param>
/// <param name="LongestFaultMs">Beyond the lease, a primary that is cut off ends its sessions.</param>
internal sealed record EpisodePlan(int Seed, IReadOnlySet<Feature> Features, int Rounds, int LongestFaultMs)
{
    public int Copies { get; init; } = 3;

    public int Groups { get; init; } = 1;

    /// <summary>The major version at the start.</summary>
    public int Postgres { get; init; } = 17;

    /// <summary>An administrator's operation follows every so many rounds.</summary>
    public int OperationEvery { get; init; } = 2;

    /// <summary>The options of <c>up</c> that turn its features on.</summary>
    public string[] Options =>
    [
        .. If(Feature.Shards, "--page-copies", "3", "--page-shards", "2"),
        "--history", Has(Feature.History) ? "2h" : "off",
        .. If(Feature.Pool, "--pool", "3", "--reads", "auto"),
    ];

    /// <summary>With these, an episode's few megabytes trim the WAL, cause base backups, and leave the past to the window.</summary>
    public string[] Settings =>
    [
        "REDOUBT_ARCHIVE_BASE_MB: 8",
        .. If(Feature.History, "REDOUBT_HORIZON_AGE_MS: 5000"),
        .. Has(Feature.StoragePool) ? [] : NodeSettings,
    ];

    /// <summary>In a storage pool, these are not the cluster's to set.</summary>
    public string[] NodeSettings => ["REDOUBT_LOG_FILE_MB: 1", .. If(Feature.LargeBranch, "REDOUBT_REBUILD_MB_PER_S: 1")];

    /// <summary>The plan of a seed.</summary>
    /// <param name="seed">Chooses the cluster, and the features unless they are named.</param>
    /// <param name="only">Names of features with commas between them; null or empty: the seed chooses.</param>
    /// <param name="rounds">As in the plan.</param>
    /// <param name="longestFaultMs">As in the plan.</param>
    public static EpisodePlan Draw(int seed, string? only, int rounds, int longestFaultMs)
    {
        // The generators of consecutive seeds begin alike.
        var random = new Random(new Random(seed).Next() ^ (seed * 40_503));
        bool isNamed = !string.IsNullOrEmpty(only);
        var features = isNamed ? only!.Split(',').Select(name => Enum.Parse<Feature>(name, ignoreCase: true)).ToHashSet() : Choose(random);
        bool isDivided = features.Overlaps([Feature.Shards, Feature.LayoutChange]);
        return new EpisodePlan(seed, features, rounds, longestFaultMs)
        {
            Copies = isDivided || (!isNamed && random.Next(4) == 0) ? 6 : 3,
            Groups = features.Contains(Feature.Groups) ? random.Next(2, 4) : 1,
            Postgres = features.Contains(Feature.Upgrade) ? 17 : random.Next(17, 19),
        };
    }

    public EpisodePlan With(Feature feature) => this with { Features = Features.Append(feature).ToHashSet() };

    public bool Has(Feature feature) => Features.Contains(feature);

    public override string ToString() =>
        $"REDOUBT_SEED={Seed}: {Copies} copies, {Groups} groups, PostgreSQL {Postgres}, {string.Join(',', Features.Order())}";

    private static HashSet<Feature> Choose(Random random)
    {
        var features = Enum.GetValues<Feature>().Except([Feature.StoragePool]).ToHashSet();

        // Only a volume of one group can be divided.
        features.ExceptWith(random.Next(2) == 0 ? [Feature.Groups] : [Feature.Shards, Feature.LayoutChange]);
        Keep(percent: 70, Feature.Groups);
        Keep(percent: 50, Feature.History);
        Keep(percent: 50, Feature.Pool);
        Keep(percent: 15, Feature.LargeBranch);
        Keep(percent: 60, Feature.Upgrade, Feature.Rollback, Feature.FreedVolume);
        return features;

        void Keep(int percent, params Feature[] some) => features.ExceptWith(random.Next(100) < percent ? [] : some);
    }

    private string[] If(Feature feature, params string[] values) => Has(feature) ? values : [];
}

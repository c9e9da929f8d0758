using Redoubt.Local.Children;
using Redoubt.Local.Clusters;

namespace Redoubt.Cluster.Tests.Streams;

/// <summary>One cluster and one reader for the tests of a class. Its parameters would defeat a reader that obeyed them.</summary>
public abstract class ReaderCluster(int postgres, int copies, int groups) : IAsyncLifetime
{
    internal static IReadOnlyDictionary<string, string> Parameters { get; } = new Dictionary<string, string>
    {
        ["wal_level"] = "logical",
        ["max_prepared_transactions"] = "2",
        ["max_wal_senders"] = "1",
        ["max_replication_slots"] = "1",
        ["recovery_min_apply_delay"] = "1h",
        ["max_standby_streaming_delay"] = "-1",
        ["hot_standby_feedback"] = "on",
        ["statement_timeout"] = "10min",
        ["autovacuum"] = "off",
        ["checkpoint_timeout"] = "1h",
    };

    internal TestCluster Cluster { get; private set; } = null!;

    internal ReaderProcess Reader { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Cluster = await ClusterTemplate.StartAsync(
            copies, groups, postgres, parameters: Parameters, change: spec => spec.WithGateway());
        Reader = new ReaderProcess(Cluster, postgres == 17 ? "reader" : "a-reader-whose-folder-is-much-too-long-for-the-path-of-a-socket");
    }

    public async ValueTask DisposeAsync()
    {
        await using var cluster = Cluster;
        await Reader.DisposeAsync();
        GC.SuppressFinalize(this);
    }
}

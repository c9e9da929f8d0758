using System.Diagnostics;
using System.Globalization;
using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd;

/// <summary>What may happen to a running cluster of six copies. The operator is killed in the middle of each; commits are checked throughout.</summary>
[Collection(Collections.Standard)]
public sealed class DisturbanceTests(InstalledFixture installed)
{
    private Target Target => installed.Target;

    /// <summary>The newest compute pod that lives; one that has ended may stay beside it for its log.</summary>
    private static async Task<V1Pod> ComputeAsync(Database database)
    {
        V1Pod? newest = null;
        await database.UntilAsync("a compute pod", async () => (newest = (await database.PodsAsync("compute"))
            .Where(p => p.Metadata.DeletionTimestamp is null && p.Status?.Phase is not ("Failed" or "Succeeded"))
            .MaxBy(p => int.Parse(p.Name().Split('-')[^1], CultureInfo.InvariantCulture))) is not null);
        return newest!;
    }

    private async Task DeleteUnlessGoneAsync(Database database, string pod, int graceSeconds)
    {
        try
        {
            await Target.Client.DeleteNamespacedPodAsync(pod, database.Namespace, gracePeriodSeconds: graceSeconds);
        }
        catch (k8s.Autorest.HttpOperationException e) when (e.Response.StatusCode == System.Net.HttpStatusCode.NotFound)
        {
            // the operator, too, deletes a pod whose claim is deleted
        }
    }

    private async Task UnharmedAsync(Func<Database, Task> disturb)
    {
        var database = await installed.StandardAsync();
        await using var ledger = await Ledger.StartAsync(database);
        await disturb(database);
        await Target.KillOperatorAsync();
        await database.IsWholeAsync();
        await ledger.AdvancesAsync();
        await ledger.NothingIsLostAsync();
    }

    [Fact]
    public async Task A_deleted_compute_pod_is_replaced_and_keeps_every_commit()
    {
        string? old = null;
        await UnharmedAsync(async database =>
        {
            old = (await ComputeAsync(database)).Name();
            await Target.Client.DeleteNamespacedPodAsync(old, database.Namespace);
        });
        var now = await ComputeAsync(await installed.StandardAsync());
        Assert.NotEqual(old, now.Name());
    }

    [Fact]
    public async Task A_killed_compute_pod_is_replaced_once_because_it_ended_and_keeps_every_commit()
    {
        var database = await installed.StandardAsync();
        await using var ledger = await Ledger.StartAsync(database);
        var compute = (await ComputeAsync(database)).Name();
        var generation = (long)(await database.ReadAsync())["status"]!["computeGeneration"]!;
        using var steady = await Target.KeepOperatorAsync();
        var outage = await ledger.OutageAfterAsync(() => Target.KillAsync(database.Namespace, compute));
        Console.WriteLine($"SIGKILL of the compute pod to the next commit: {outage.TotalSeconds:0.00} s");
        await ledger.NothingIsLostAsync();
        await database.IsWholeAsync();
        Assert.Equal(generation + 1, (long)(await database.ReadAsync())["status"]!["computeGeneration"]!);
        if (Target.IsTestCluster)
        {
            // The operator acted on the pod's end: a compute that is only silent is given up after a timeout, with another event.
            await database.UntilAsync("the kill to be reported", IsKillReportedAsync);
        }

        async Task<bool> IsKillReportedAsync() => (await database.EventsAsync(database.Name)).Any(e => e.Reason == "ComputeEnded" && e.Message.Contains("signal 9"));
    }

    [Fact]
    public Task A_deleted_storage_pod_returns_and_catches_up() => UnharmedAsync(async database =>
    {
        // It stops when it is told to, not when its grace period is over.
        var old = await Target.Client.DeleteNamespacedPodAsync("orders-storage-1", database.Namespace, gracePeriodSeconds: 600);
        await database.UntilAsync(
            "another storage pod",
            async () => (await Target.Client.ReadNamespacedPodAsync("orders-storage-1", database.Namespace)).Uid() != old.Uid());
    });

    [Fact]
    public Task A_storage_pod_whose_volume_is_gone_is_rebuilt_from_its_peers() => UnharmedAsync(async database =>
    {
        var uid = (await Target.Client.ReadNamespacedPersistentVolumeClaimAsync("orders-storage-2", database.Namespace)).Uid();
        await Target.Client.DeleteNamespacedPersistentVolumeClaimAsync("orders-storage-2", database.Namespace);
        await DeleteUnlessGoneAsync(database, "orders-storage-2", graceSeconds: 1);
        await Target.KillOperatorAsync();
        await database.UntilAsync(
            "another claim",
            async () => (await Target.Client.ReadNamespacedPersistentVolumeClaimAsync("orders-storage-2", database.Namespace)).Uid() != uid);
    });

    [Fact]
    public Task The_page_layout_changes_to_six_copies_and_to_two_shards_without_replacing_a_pod() => UnharmedAsync(async database =>
    {
        var pods = (await database.LivingPodsAsync()).Select(p => p.Uid()).Order().ToList();
        await database.PatchAsync("""{"storage":{"pageCopies":6,"pageShards":1}}""");
        await database.UntilAsync("six page copies", async () => (await database.ReadAsync())["status"]!["pageLayout"] is null);
        await database.PatchAsync("""{"storage":{"pageCopies":3,"pageShards":2}}""");
        await Target.KillOperatorAsync();
        await database.HasTwoShardsAsync();
        Assert.Contains("3 page copies in 2 shards, 3 current holders", await database.PluginAsync("status", database.Name));
        Assert.Equal(pods, (await database.LivingPodsAsync()).Select(p => p.Uid()).Order());
    });

    [Fact]
    public async Task Reloadable_parameters_are_reloaded_and_others_replace_the_compute_pod()
    {
        string? before = null, reloaded = null;
        await UnharmedAsync(async database =>
        {
            before = (await ComputeAsync(database)).Name();
            await database.PatchAsync("""{"postgres":{"parameters":{"work_mem":"23MB"}}}""");
            await Target.KillOperatorAsync();
            await database.UntilAsync("the reload", async () => await database.SqlAsync("show work_mem") is "23MB");
            reloaded = (await ComputeAsync(database)).Name();
            await database.PatchAsync("""{"postgres":{"parameters":{"max_connections":"123"}}}""");
            await Target.KillOperatorAsync();
            await database.UntilAsync("the restart", async () => await database.SqlAsync("show max_connections") is "123");
        });
        Assert.Equal(before, reloaded);
        var standard = await installed.StandardAsync();
        Assert.NotEqual(before, (await ComputeAsync(standard)).Name());
        Assert.Equal("23MB", await standard.SqlAsync("show work_mem"));
    }

    [Fact]
    public async Task An_image_upgrade_rolls_storage_one_at_a_time_and_compute_last()
    {
        var images = await Target.OtherImagesAsync(await installed.StandardAsync());
        Assert.SkipWhen(images is null, "set REDOUBT_E2E_UPGRADE_TAG to a second tag of the images: those that the pods run have no other name");
        var (storage, compute) = images!.Value;
        using var watching = new CancellationTokenSource();
        var (mostMissing, worst, outdated) = (0, "", 0);
        Task? watch = null;
        await UnharmedAsync(async database =>
        {
            // A pod that has been ready counts until it is deleted: a probe that a busy machine fails is not the operator's doing.
            var started = (await database.PodsAsync("storage")).Select(p => p.Uid()).ToHashSet();
            watch = Task.Run(async () =>
            {
                while (!watching.IsCancellationRequested)
                {
                    var pods = await database.PodsAsync("storage");
                    started.UnionWith(pods.Where(Pods.Serves).Select(p => p.Uid()));
                    var missing = 6 - pods.Count(p => p.Metadata.DeletionTimestamp is null && started.Contains(p.Uid()));
                    if (missing > mostMissing)
                    {
                        (mostMissing, worst) = (missing, missing > 1 ? await database.StoryAsync() : "");
                    }
                    await Task.Delay(250);
                }
            });
            await database.PatchAsync($$"""{"images":{"storage":"{{storage}}","compute":"{{compute}}"} }""");
            await Target.KillOperatorAsync();
            await ClusterWait.UntilAsync(
                "the new images in all pods",
                async () => (outdated = (await database.PodsAsync()).Count(p => p.Spec.Containers[0].Image != (p.Labels()["redoubt.dev/role"] == "compute" ? compute : storage))) == 0,
                database.StoryAsync, () => outdated);
        });
        await watching.CancelAsync();
        await watch!;
        Assert.True(mostMissing == 1, $"{mostMissing} copies were missing at once:\n{worst}");
        var standard = await installed.StandardAsync();
        var last = await ComputeAsync(standard);
        Assert.All(await standard.PodsAsync("storage"), p => Assert.True(p.CreationTimestamp() <= last.CreationTimestamp(), $"{p.Name()} is younger than the compute pod"));
    }

    [Fact]
    public Task Random_kills_under_load_lose_no_acknowledged_commit() => KillAtRandomAsync(4, ["primary", "copy", "volume", "operator"]);

    [Fact]
    [Soak]
    public async Task Fifty_random_kills_with_nodes_among_them_lose_no_acknowledged_commit()
    {
        try
        {
            await KillAtRandomAsync(50, ["primary", "copy", "volume", "operator", .. Target.IsTestCluster ? (string[])["node"] : []]);
        }
        finally
        {
            await (Target.IsTestCluster ? Target.Local.RestoreAsync() : Task.CompletedTask);
        }
    }

    /// <summary>Kills follow each other while the last one is still being repaired, half of the time; the times stand beside those that CloudNativePG allows itself.</summary>
    private async Task KillAtRandomAsync(int kills, string[] victims)
    {
        var database = await installed.StandardAsync();
        var seed = int.TryParse(Environment.GetEnvironmentVariable("REDOUBT_SEED"), out var wanted) ? wanted : Environment.TickCount;
        Console.WriteLine($"REDOUBT_SEED={seed}");
        var random = new Random(seed);
        var (commits, whole) = (new List<(string Victim, double Seconds)>(), new List<double>());
        await using var ledger = await Ledger.StartAsync(database);
        for (var i = 0; i < kills; i++)
        {
            var victim = victims[i < victims.Length ? i : random.Next(victims.Length)];
            if (victim is "volume" or "node")
            {
                await database.IsWholeAsync(); // one at a time: a volume that is gone takes its copy's promises along, a node two copies
                await database.HasTwoShardsAsync();
            }
            var clock = Stopwatch.StartNew();
            var node = await KillAsync(victim);
            await ledger.AdvancesAsync();
            commits.Add((victim, clock.Elapsed.TotalSeconds));
            Console.WriteLine($"{i + 1}, {victim}: commits go on after {commits[^1].Seconds:0.0} s");
            if (node is not null)
            {
                await Target.Local.PowerOnAsync(node);
            }
            if (random.Next(2) == 0)
            {
                await database.IsWholeAsync();
                whole.Add(clock.Elapsed.TotalSeconds);
            }
        }
        await database.IsWholeAsync();
        foreach (var group in commits.GroupBy(c => c.Victim, c => c.Seconds))
        {
            Console.WriteLine($"{group.Count()} times the {group.Key}: commits go on after {Median(group):0.0} s, {group.Max():0.0} s at most{(group.Key == "primary" ? " (CloudNativePG: 10 s)" : "")}");
        }
        if (whole.Count > 0)
        {
            Console.WriteLine($"whole again after {Median(whole):0.0} s, {whole.Max():0.0} s at most (CloudNativePG: 60 s)");
        }
        Console.WriteLine($"{ledger.Count} commits acknowledged through {kills} kills");
        await ledger.NothingIsLostAsync();
        Assert.True(kills < 10 || !Target.IsTestCluster || Median(commits.Where(c => c.Victim == "primary").Select(c => c.Seconds)) < 10);

        // The node that is dead now, if one is.
        async Task<string?> KillAsync(string victim)
        {
            if (victim == "operator")
            {
                await Target.KillOperatorAsync();
                return null;
            }
            if (victim == "node")
            {
                var nodes = (await database.PodsAsync()).Select(p => p.Spec.NodeName).Distinct().ToList();
                var node = nodes[random.Next(nodes.Count)];
                await Target.Local.PowerOffAsync(node);
                return node;
            }
            var pods = (await database.PodsAsync(victim == "primary" ? "compute" : "storage")).Where(p => p is { Status.Phase: "Running", Metadata.DeletionTimestamp: null }).ToList();
            if (pods.Count == 0)
            {
                return null; // the last one is still on its way
            }
            var pod = pods[random.Next(pods.Count)].Name();
            if (victim == "volume")
            {
                await Target.Client.DeleteNamespacedPersistentVolumeClaimAsync(pod, database.Namespace);
            }
            if (victim != "volume" && random.Next(2) == 0)
            {
                await Target.KillAsync(database.Namespace, pod);
            }
            else
            {
                await DeleteUnlessGoneAsync(database, pod, graceSeconds: 0);
            }
            return null;
        }
    }

    private static double Median(IEnumerable<double> values) => values.Order().ToList() is var sorted ? sorted[sorted.Count / 2] : 0;
}

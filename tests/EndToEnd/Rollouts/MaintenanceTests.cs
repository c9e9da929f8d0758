using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd.Rollouts;

/// <summary>A <c>helm upgrade</c> with another tag of the same image, under a cluster whose maintenance window is closed.</summary>
[Collection(Collections.Alone)]
public sealed class MaintenanceTests(InstalledFixture installed)
{
    private Target Target => installed.Target;

    [Fact]
    public async Task An_operator_upgrade_waits_for_its_window_and_a_repair_gets_the_old_image()
    {
        _ = Target.Local;
        var database = new Database(Target, $"{installed.Namespace}-window", "window");
        await Target.MakeNamespaceAsync(database.Namespace);
        await database.ApplyAsync($$"""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: window}
            spec:
              deletionPolicy: Delete
              storage: {copies: 1, size: 1Gi}
              maintenance:
                window: {schedule: "0 {{DateTime.UtcNow.Hour}} * * *", duration: 1h, timeZone: Asia/Tokyo}
            """);
        await database.IsWholeAsync();
        await database.SqlAsync("create table t as select 42 i");
        var before = await StorageAsync(database);
        string image = (await Target.OtherImagesAsync(database))!.Value.Storage;

        // The clusters that the suite shares are not rolled there and back.
        await SuperviseSharedAsync("""{"approval":"Required"}""");
        try
        {
            await Target.InstallAsync(null, "--set", $"image.tag={image.Split(':')[^1]}");
            await database.UntilAsync(
                "the upgrade to wait", async () => (await database.ConditionAsync("RolloutPending")).Reason == "AwaitingWindow");
            Assert.Equal(before.Uid(), (await StorageAsync(database)).Uid());
            Assert.Equal("False", (await database.ConditionAsync("Progressing")).Status);

            await Target.Client.DeleteNamespacedPodAsync(before.Name(), database.Namespace);
            await database.UntilAsync(
                "another storage pod", async () => (await database.PodsAsync("storage")).Any(p => p.Uid() != before.Uid() && p.Serves()));
            Assert.Equal(before.Spec.Containers[0].Image, (await StorageAsync(database)).Spec.Containers[0].Image);

            await database.PatchAsync("""{"maintenance":{"window":{"schedule":"* * * * *"}}}""");
            await database.UntilAsync("the rollout to end", async () => (await database.ReadAsync())["status"]!["rollout"] is null);
            await database.IsWholeAsync();
            Assert.Equal(image, (await StorageAsync(database)).Spec.Containers[0].Image);
            Assert.Equal(42, await database.SqlAsync("select i from t"));
        }
        finally
        {
            await database.DeleteAsync("databaseclusters", database.Name);
            await database.DeleteNamespaceAsync();
            await RestoreOperatorAsync(database, image);
            await SuperviseSharedAsync("null");
        }
    }

    private static async Task<V1Pod> StorageAsync(Database database) => (await database.PodsAsync("storage")).Single();

    private async Task RestoreOperatorAsync(Database database, string image)
    {
        await Target.InstallAsync();
        await ClusterWait.UntilAsync(
            "the other operator's pods to go",
            async () => (await Target.Client.ListNamespacedPodAsync(Target.OperatorNamespace)).Items
                .All(pod => pod.Spec.Containers[0].Image != image),
            () => Target.DescribeNamespaceAsync(database.Namespace));
    }

    private async Task SuperviseSharedAsync(string maintenance)
    {
        foreach (string name in await new Database(Target, installed.Namespace, "").NamesAsync("databaseclusters"))
        {
            await new Database(Target, installed.Namespace, name).PatchAsync("{\"maintenance\":" + maintenance + "}");
        }
    }
}

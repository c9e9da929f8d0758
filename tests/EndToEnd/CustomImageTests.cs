using System.Diagnostics;
using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd;

/// <summary>PostgreSQL from an image that knows nothing of Redoubt.</summary>
public sealed class CustomImageTests(InstalledFixture installed)
{
    [Fact]
    public async Task PostgreSQL_of_the_users_own_image_serves_survives_its_pod_and_stays_when_the_next_image_has_none()
    {
        var target = installed.Target;
        var database = new Database(target, installed.Namespace, "places");
        var image = await target.PostgresImageAsync();
        var yaml = (await File.ReadAllTextAsync(Path.Combine(Repository.Root, "examples", "custom-image.yaml")))
            .Replace("postgis/postgis:17-3.5", image).Replace("[postgis]", "[pg_trgm]").Replace("copies: 3", "copies: 1").Replace("size: 10Gi", "size: 1Gi")
            .Replace("requests: {cpu: 500m, memory: 1Gi}", "requests: {cpu: 50m, memory: 128Mi}")
            .Replace("  compute:\n", $$"""
                  compute:
                    podTemplate:
                      initContainers:
                        - name: beside
                          image: {{image}}
                          restartPolicy: Always
                          command: [/bin/sh, -c, "trap 'exit 0' TERM; while :; do sleep 1; done"]

                """);
        var clock = Stopwatch.StartNew();
        Assert.Contains("created", await database.ApplyAsync(yaml + "  deletionPolicy: Delete\n"));
        await database.IsWholeAsync();
        Console.WriteLine($"{image}: {await database.SqlAsync("show server_version")}, from apply to ready: {clock.Elapsed.TotalSeconds:0.0} s");
        await database.SqlAsync("create table t as select i, md5(i::text) h from generate_series(1, 10000) i");
        Assert.NotNull((await database.PodsAsync("compute")).Single().Status.InitContainerStatuses.Single(s => s.Name == "beside").State.Running);

        clock.Restart();
        await target.Client.DeleteNamespacedPodAsync((await database.PodsAsync("compute")).Single().Name(), database.Namespace);
        await database.UntilAsync(
            "the next compute pod",
            async () => (await database.PodsAsync("compute")).Any(p => p.Name() == "places-compute-2" && p.Serves()));
        await database.SqlAsync("insert into t values (0, md5('0'))");
        Console.WriteLine($"from delete of its pod to the next commit: {clock.Elapsed.TotalSeconds:0.0} s");

        // Storage's image has glibc and no PostgreSQL.
        var other = (await database.PodsAsync("storage"))[0].Spec.Containers[0].Image;
        using var steady = await target.KeepOperatorAsync();
        await database.PatchAsync($$$"""{"postgres":{"image":"{{{other}}}"}}""");
        await database.UntilAsync(
            "the fallback to be reported",
            async () => await database.ConditionAsync("Degraded") is { Status: "True", Message: { } m } && m.Contains($"keeps running on {image}") && (await database.ConditionAsync("Ready")).Status == "True");
        Assert.Equal(10001L, await database.SqlAsync("select count(*) from t where h = md5(i::text) and similarity(h, h) = 1"));
        await database.IsDescribedAsync("this image has no PostgreSQL 17");
        await target.KubectlAsync(null, "-n", database.Namespace, "delete", "dbc", database.Name, "--wait=false");
    }
}

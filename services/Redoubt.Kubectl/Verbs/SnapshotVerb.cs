using System.Globalization;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Operations;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt snapshot</c>.</summary>
internal sealed class SnapshotVerb : Verb
{
    public override string Name => "snapshot";

    public override string Summary => "Take a snapshot, and wait until storage keeps it.";

    public override string Details => "Creates the DatabaseSnapshot SNAPSHOT, by default NAME-DATE-TIME (UTC).";

    public override IReadOnlyList<string> Examples => ["snapshot shop before-migration"];

    public override string SecondWord => "SNAPSHOT";

    public override TimeSpan DefaultTimeout => TimeSpan.FromMinutes(2);

    public override async Task<int> RunAsync(Invocation invocation)
    {
        string? given = invocation.SecondWord is { } word ? ObjectName.Checked(word, "snapshot") : null;
        string cluster = (await invocation.ClusterAsync()).Name();
        string name = given ?? string.Create(CultureInfo.InvariantCulture, $"{cluster}-{DateTime.UtcNow:yyyyMMdd-HHmmss}");
        var api = await invocation.ApiAsync();
        var metadata = new V1ObjectMeta { Name = name, Annotations = RecordAnnotation.OfNewObject() };
        await api.CreateAsync(
            DatabaseSnapshot.Plural,
            new DatabaseSnapshot { Metadata = metadata, Spec = new DatabaseSnapshotSpec { Cluster = cluster } });
        Console.WriteLine($"databasesnapshot.{DatabaseCluster.Group}/{name} created");

        var wait = new Wait(
            invocation.Deadline, $"snapshot {name}", $"It is taken as soon as that is possible; to cancel: kubectl delete dbsnap {name}");
        var kept = await wait.ForAsync(
            async () => await api.FindSnapshotAsync(name) ?? throw new PluginException($"Somebody has deleted snapshot {name}."),
            s => s.Status?.Lsn is not null,
            s => s.Status?.Message ?? "The operator has not reported on it yet");
        Console.WriteLine($"{name} is ready at {kept.Status!.Lsn}");
        return 0;
    }
}

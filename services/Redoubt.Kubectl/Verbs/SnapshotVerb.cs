using System.CommandLine;
using System.Globalization;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Operations;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt snapshot</c>.</summary>
internal sealed class SnapshotVerb : Verb
{
    private static readonly Option<string?> As = SharedOptions.NewCluster();

    public override string Name => "snapshot";

    public override string Details => "A snapshot is a DatabaseSnapshot. snapshot [NAME] [SNAPSHOT] is short for snapshot create.";

    public override IReadOnlyList<string> Examples => ["snapshot shop before-migration"];

    public override IReadOnlyList<VerbAction> Actions =>
    [
        new("create", "[SNAPSHOT]", "before-migration --cluster shop", [], "SNAPSHOT is NAME-DATE-TIME (UTC) by default."),
        new("list", "", "--cluster shop -o json", [Options.Output]),
        new("delete", "SNAPSHOT", "before-migration", []),
        new("restore", "SNAPSHOT --as NEW", "before-migration --as trial", [As]) { Timeout = TimeSpan.FromMinutes(30) },
    ];

    public override VerbAction DefaultAction => Actions[0];

    public override string ActionKind => DatabaseSnapshot.Plural;

    public override string SecondWord => "SNAPSHOT";

    public override TimeSpan DefaultTimeout => TimeSpan.FromMinutes(2);

    public override async Task<int> RunAsync(Invocation invocation)
    {
        string? given = invocation.SecondWord is { } word ? ObjectName.Checked(word, "snapshot") : null;
        await (await ActionAsync(invocation) switch
        {
            null => CreateAsync(invocation, invocation.Name, given),
            "create" => CreateAsync(invocation, null, given),
            "list" when given is null => ListAsync(invocation),
            "list" => throw PluginException.Usage($"snapshot list takes no name; for a cluster's snapshots, write --cluster {given}."),
            var action when given is null => throw PluginException.Usage($"Which snapshot? Write snapshot {action} SNAPSHOT."),
            "delete" => DeleteAsync(invocation, given),
            _ => RestoreAsync(invocation, given),
        });
        return 0;
    }

    /// <summary>Null when the first word is a cluster. One that is called like an action keeps the short form.</summary>
    private async Task<string?> ActionAsync(Invocation invocation)
    {
        if (invocation.Name is not { } word)
        {
            return null;
        }

        string? action = FindAction(word)?.Name;
        if (OwnOptions.Append(Options.Cluster).Any(invocation.Has))
        {
            return action;
        }

        var api = await invocation.ApiAsync();
        if (await api.FindAsync<DatabaseCluster>(DatabaseCluster.Plural, word) is null)
        {
            return action is null && Typo.Suggestion(word, Actions.Select(a => a.Name)) is [_, ..] suggestion
                ? throw new PluginException($"There is no DatabaseCluster {word} in namespace {api.Namespace}{suggestion}.")
                : action;
        }

        if (action is not null)
        {
            await Console.Error.WriteLineAsync($"{word} is a cluster, so this takes a snapshot of it; with --cluster it is the command.");
        }

        return null;
    }

    private static async Task ListAsync(Invocation invocation)
    {
        var snapshots = await invocation.OfClusterAsync(await (await invocation.ApiAsync()).SnapshotsAsync(), s => s.Spec.Cluster);
        string?[][] rows =
        [
            ["SNAPSHOT", "CLUSTER", "STATUS", "LSN", "TIME"],
            .. snapshots.Select(s => new[] { s.Name(), s.Spec.Cluster, s.Status?.Phase, s.Status?.Lsn, s.Status?.Time }),
        ];
        Console.WriteLine(invocation.IsJson ? JsonOutput.Of(snapshots) : Table.Format(rows));
    }

    private static async Task<DatabaseSnapshot> FindAsync(Invocation invocation, string name)
    {
        var api = await invocation.ApiAsync();
        var snapshot = await api.FindSnapshotAsync(name) ?? throw new PluginException(
            $"There is no DatabaseSnapshot {name} in namespace {api.Namespace}; {Advice.Of("snapshot list")} shows all.");
        invocation.RequireCluster(name, snapshot.Spec.Cluster);
        return snapshot;
    }

    private static async Task DeleteAsync(Invocation invocation, string name)
    {
        var (snapshot, api) = (await FindAsync(invocation, name), await invocation.ApiAsync());
        await api.DeleteAsync(DatabaseSnapshot.Plural, snapshot.Metadata);
        await new Wait(invocation.Deadline, $"snapshot {name} to be deleted", "The operator continues.").ForAsync(
            () => api.FindSnapshotAsync(name), s => s?.Uid() != snapshot.Uid(), s => s?.Status?.Message ?? "Waiting for the operator");
        Console.WriteLine($"{name} is deleted");
    }

    private static async Task RestoreAsync(Invocation invocation, string name)
    {
        string made = ObjectName.Checked(
            invocation.Value(As) ?? throw PluginException.Usage("Restore as what? Write --as NEW."), "cluster");
        var api = await invocation.ApiAsync();
        var cluster = await api.ClusterAsync((await FindAsync(invocation, name)).Spec.Cluster);
        var target = new RestoreTarget(name, null, null);
        Console.WriteLine($"Restoring {cluster.Name()} to {target} as the new cluster {made}");
        await NewClusterRestore.RunAsync(api, cluster, target, made, invocation.Deadline, null);
    }

    private static async Task CreateAsync(Invocation invocation, string? named, string? given)
    {
        string cluster = (await invocation.ClusterAsync(named, "Which cluster?")).Name();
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
    }
}

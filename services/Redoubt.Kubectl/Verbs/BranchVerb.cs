using System.CommandLine;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.Control.Resources;
using Redoubt.Control.Values;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Operations;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt branch</c>.</summary>
internal sealed class BranchVerb : Verb
{
    private const int LongestName = 40;

    private static readonly Option<string?> As = SharedOptions.NewCluster();
    private static readonly Option<bool> Off = SharedOptions.BackupOff();

    public override string Name => "branch";

    public override string Details => "create and reset return when clients can connect with the Secret BRANCH-app.";

    public override IReadOnlyList<string> Examples =>
    [
        "branch create pr-123 --cluster shop --expires 7d --script mask.sql", "branch reset pr-123", "branch detach pr-123 --as staging",
    ];

    public override IReadOnlyList<VerbAction> Actions =>
    [
        new("create", "BRANCH", "pr-123 --cluster shop --expires 7d", BranchOptions.All),
        new("list", "", "--cluster shop -o json", [Options.Output]),
        new(
            "reset", "BRANCH", "pr-123", [BranchOptions.Script, BranchOptions.ScriptDatabase],
            "A reset that fails or has not begun by --timeout is withdrawn."),
        new("delete", "BRANCH", "pr-123", []),
        new("detach", "BRANCH --as NEW", "pr-123 --as staging", [As], "Run it again after an interruption."),
        new("backup", "BRANCH", "pr-123", [Off], "kubectl redoubt restore --branch restores the backup."),
    ];

    public override string ActionKind => DatabaseBranch.Plural;

    public override string SecondWord => "BRANCH";

    public override TimeSpan DefaultTimeout => TimeSpan.FromMinutes(30);

    /// <summary>A table of branches; the columns are those of <c>kubectl get dbb</c>.</summary>
    public static string Format(IEnumerable<DatabaseBranch> branches) => Table.Format(
    [
        ["BRANCH", "CLUSTER", "PARENT", "STATUS", "LSN", "SIZE", "EXPIRES", "BACKUP"],
        .. branches.Select(b => new[]
        {
            b.Name(), b.Spec.Cluster, b.Spec.Parent, b.Status?.Phase, b.Status?.Lsn, b.Status?.Size,
            b.Status?.ExpiresAt is { } end ? PointInTime.Format(end.ToUniversalTime()) : null, b.Status?.Backup?.State,
        }),
    ]);

    public override async Task<int> RunAsync(Invocation invocation)
    {
        string action = invocation.Name!;
        if (action is not ("create" or "list") && invocation.Has(Options.Cluster))
        {
            string name = BranchName(invocation, action);
            invocation.RequireCluster(name, (await (await invocation.ApiAsync()).BranchAsync(name)).Spec.Cluster);
        }

        await (action switch
        {
            "list" => ListAsync(invocation),
            "create" => CreateAsync(invocation, BranchName(invocation, action)),
            "reset" => ResetAsync(invocation, BranchName(invocation, action)),
            "delete" => DeleteAsync(invocation, BranchName(invocation, action)),
            "backup" => BackupAsync(invocation, BranchName(invocation, action)),
            _ => DetachAsync(invocation, BranchName(invocation, action)),
        });
        return 0;
    }

    private static string BranchName(Invocation invocation, string action) => invocation.SecondWord switch
    {
        null => throw PluginException.Usage($"Which branch? Write kubectl redoubt branch {action} BRANCH."),
        { Length: <= LongestName } name when ObjectName.IsValid(name) && !name.Contains('.', StringComparison.Ordinal) => name,
        var name => throw PluginException.Usage(
            $"{UserText.Quote(name)} is not a valid name for a branch; use at most {LongestName} lower-case letters, digits and '-'."),
    };

    private static async Task ListAsync(Invocation invocation)
    {
        if (invocation.SecondWord is { } word)
        {
            throw PluginException.Usage($"branch list takes no name; for the branches of a cluster, write --cluster {word}.");
        }

        var api = await invocation.ApiAsync();
        var branches = await invocation.OfClusterAsync(await api.BranchesAsync(), b => b.Spec.Cluster);
        Console.WriteLine(invocation.IsJson ? JsonOutput.Of(branches) : Format(branches));
    }

    private static async Task CreateAsync(Invocation invocation, string name)
    {
        var spec = BranchOptions.Read(invocation, DateTimeOffset.UtcNow);
        var api = await invocation.ApiAsync();
        string? parents = spec.Parent is { } parent ? (await api.BranchAsync(parent)).Spec.Cluster : null;
        var cluster = await invocation.ClusterAsync(invocation.Value(Options.Cluster) ?? parents, "Write --cluster with one of:");
        if (parents is not null && parents != cluster.Name())
        {
            throw new PluginException($"{spec.Parent} is a branch of {parents}, not of {cluster.Name()}; leave --cluster out.");
        }

        await new BranchOperations(api, invocation.Deadline).CreateAsync(name, cluster, spec with { Cluster = cluster.Name() });
    }

    private static async Task ResetAsync(Invocation invocation, string name)
    {
        var script = BranchOptions.ReadScript(invocation);
        await new BranchOperations(await invocation.ApiAsync(), invocation.Deadline).ResetAsync(name, script);
    }

    private static async Task DeleteAsync(Invocation invocation, string name)
    {
        var api = await invocation.ApiAsync();
        await new BranchOperations(api, invocation.Deadline).DeleteAsync(await api.BranchAsync(name));
    }

    private static async Task BackupAsync(Invocation invocation, string name) =>
        await new BranchOperations(await invocation.ApiAsync(), invocation.Deadline).SetBackupAsync(name, !invocation.Has(Off));

    private static async Task DetachAsync(Invocation invocation, string name)
    {
        string cluster = ObjectName.Checked(
            invocation.Value(As) ?? throw PluginException.Usage("Detach as what? Write --as NEW."), "cluster");
        await new BranchOperations(await invocation.ApiAsync(), invocation.Deadline).DetachAsync(name, cluster);
    }
}

using System.Globalization;
using k8s.Models;
using Redoubt.Control.Imports;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Operations;
using static Redoubt.Kubectl.Verbs.ImportOptions;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt import</c>. The actions after the start serve an export too.</summary>
internal sealed class ImportVerb : Verb
{
    public override string Name => "import";

    public override string Details => "The commands after start serve an export too.";

    public override IReadOnlyList<string> Examples =>
        ["import start shop --secret old-superuser", "import status shop", "import cutover shop --reverse"];

    public override IReadOnlyList<VerbAction> Actions =>
    [
        new(
            "check", "[NAME]", "shop --secret old-superuser", [From, Secret, .. Databases.All, .. Skip.All, Physical],
            "It changes no database, and replaces the compute pods once."),
        new(
            "start", "[NAME]", "shop --secret old-superuser", [From, Secret, .. Databases.All, .. Skip.All, Physical, MajorVersion],
            "It replaces the compute pods once, and returns when the copy is under way. --physical needs a new cluster."),
        new("status", "[NAME]", "shop -o json", [Options.Output]),
        new("verify", "[NAME]", "shop", []),
        new(
            "cutover", "[NAME]", "shop --reverse", [Reverse, Address, .. Skip.All],
            "It returns when the target takes writes. At --timeout it is withdrawn."),
        new("rollback", "[NAME]", "shop", [.. Skip.All]),
        new("cancel", "[NAME]", "shop", [], "Before the cutover, the copied databases are dropped."),
    ];

    public override string ActionKind => DatabaseCluster.Plural;

    public override string SecondWord => "NAME";

    public override TimeSpan DefaultTimeout => TimeSpan.FromHours(24);

    public override async Task<int> RunAsync(Invocation invocation)
    {
        string action = invocation.Name!;
        if (invocation.Has(Address) && !invocation.Has(Reverse))
        {
            throw PluginException.Usage("--address is used only by --reverse; add that, or leave it out.");
        }

        var (name, address) = (NameIn(invocation.OrClusterOption(invocation.SecondWord)), AddressIn(invocation));
        var (spec, uri) = action is "check" or "start" ? Read(invocation, From) : (new ImportSpec(), null);
        var fresh = action == "start" ? await NewClusterAsync(invocation, name) : null;
        var cluster = fresh ?? await invocation.ClusterAsync(name, "Which cluster?");
        bool isExport = action is not ("check" or "start") && cluster.Spec.Export is not null;
        var operations = new ImportOperations(await invocation.ApiAsync(), cluster, invocation.Deadline, isExport);
        await (action switch
        {
            "check" => operations.CheckAsync(spec, uri),
            "start" => operations.StartAsync(spec, uri),
            "status" when invocation.IsJson => Console.Out.WriteLineAsync(JsonOutput.Of(operations.Status)),
            "status" => Console.Out.WriteLineAsync(string.Join('\n', operations.Status.Page())),
            "verify" => operations.VerifyAsync(),
            "cutover" => operations.CutOverAsync(ImportGoal.Cutover, invocation.Has(Reverse), address, invocation.Read(Skip)),
            "rollback" => operations.CutOverAsync(ImportGoal.Rollback, reverse: false, address: null, invocation.Read(Skip)),
            _ => operations.CancelAsync(),
        });
        return 0;
    }

    /// <summary>The cluster that a start is to create; null when there is one of that name.</summary>
    private static async Task<DatabaseCluster?> NewClusterAsync(Invocation invocation, string? name)
    {
        int? major = !invocation.Has(MajorVersion) ? null
            : int.TryParse(invocation.Value(MajorVersion), CultureInfo.InvariantCulture, out int given) ? given
            : throw PluginException.Usage("--postgres takes a major version, such as 18.");
        var api = await invocation.ApiAsync();
        var existing = name is null ? null : await api.FindAsync<DatabaseCluster>(DatabaseCluster.Plural, name);
        if (name is not null && existing is null)
        {
            var spec = new DatabaseClusterSpec();
            spec.Postgres.Version = major ?? spec.Postgres.Version;
            return new DatabaseCluster { Metadata = new V1ObjectMeta { Name = name }, Spec = spec };
        }

        // The command that has created a cluster can be repeated, after a refusal or with a new password.
        bool isPhysical = existing?.Spec.Bootstrap.Import?.Method == nameof(ImportMethod.Physical)
            && existing?.Status?.Import is { IsSettled: false };
        return (major is null || major == existing?.Spec.Postgres.Version) && (isPhysical || !invocation.Has(Physical)) ? null
            : throw PluginException.Usage("--postgres and --physical are for a new cluster; write a name that no cluster has.");
    }
}

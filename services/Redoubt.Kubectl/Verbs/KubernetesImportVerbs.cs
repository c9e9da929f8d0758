using System.CommandLine;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.CommandLine.Verbs;
using Redoubt.Control.Imports;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Operations;
using static Redoubt.CommandLine.SharedOptions;

namespace Redoubt.Kubectl.Verbs;

/// <summary>The <c>import</c> and <c>export</c> verbs on Kubernetes. They write the request into a DatabaseCluster's spec.</summary>
internal sealed class KubernetesImportVerbs : ImportVerbs<KubernetesCall>
{
    private readonly Option<string?> _secret = Text("--secret", "SECRET", "In place of a URI: a Secret with the key uri.");
    private readonly Option<int?> _version = Value<int?>("--postgres", "MAJOR", "Version of a new cluster (default: 17).");

    public KubernetesImportVerbs()
    {
        Address.WithNote("Default: the Service NAME-rw.");
        Find("import").Explain("", timeout: "24h").Examples.Add("start shop --secret old-superuser");
        Find("import check").With(_secret).Explain("It changes no database, and replaces the compute pods once.");
        Find("import start").With(_secret, _version)
            .Explain("It replaces the compute pods once, and returns when the copy is under way. --physical needs a new cluster.");
        Find("import cutover").Explain("At --timeout it is withdrawn.");
        Find("export").With(_secret)
            .Explain("The compute pods are replaced once, for the Secret and for wal_level = logical.", timeout: "30m");
    }

    protected override async Task<ImportStatus> CheckAsync(KubernetesCall call, ImportOrder order, string? uri)
    {
        var spec = SpecOf(call, order, uri);
        var cluster = await call.ClusterAsync();
        return await new ImportOperations(await call.ApiAsync(), cluster, call.Deadline, isExport: false).CheckAsync(spec, uri);
    }

    protected override async Task<(ImportStatus Status, string Cluster)> StartAsync(KubernetesCall call, ImportOrder order, string? uri)
    {
        var spec = SpecOf(call, order, uri);
        bool isExport = order.Direction == ImportDirection.Export;
        var cluster = (isExport ? null : await NewClusterAsync(call, order)) ?? await call.ClusterAsync();
        return (await new ImportOperations(await call.ApiAsync(), cluster, call.Deadline, isExport).StartAsync(spec, uri), cluster.Name());
    }

    protected override async Task<ImportStatus> StatusAsync(KubernetesCall call) => (await PresentAsync(call)).Status;

    protected override async Task<ImportVerification> VerifyAsync(KubernetesCall call) => await (await PresentAsync(call)).VerifyAsync();

    protected override async Task<(ImportStatus Status, string Cluster, string? Uri)> CutOverAsync(KubernetesCall call, ImportOrder order)
    {
        var operations = await PresentAsync(call);
        var status = await operations.CutOverAsync(order.Goal, order.Reverse, order.ClusterAddress, order.Skip?.ToList());
        return (status, operations.Cluster, null);
    }

    protected override async Task<Report> CancelAsync(KubernetesCall call)
    {
        var operations = await PresentAsync(call);
        var status = await operations.CancelAsync();
        return status is { IsPhysical: true, IsCutOver: false }
            ? Cancelled(status, operations.Cluster, $"{operations.Cluster} cannot take another physical import; delete it.")
            : Cancelled(status, operations.Cluster);
    }

    /// <summary>The operations on the import or export that the cluster has now.</summary>
    private static async Task<ImportOperations> PresentAsync(KubernetesCall call)
    {
        var cluster = await call.ClusterAsync();
        return new ImportOperations(await call.ApiAsync(), cluster, call.Deadline, isExport: cluster.Spec.Export is not null);
    }

    private ImportSpec SpecOf(KubernetesCall call, ImportOrder order, string? uri)
    {
        if ((uri is not null) == call.Has(_secret))
        {
            var server = order.Direction == ImportDirection.Export ? To : From;
            throw CliException.Usage($"Name the other server with either {server.Name} URI or --secret SECRET.");
        }

        return new ImportSpec
        {
            SecretName = call.Value(_secret) is { } secret ? ObjectName.Checked(UriArgument.Redact(secret), "Secret") : "",
            Method = order.Method == ImportMethod.Physical ? nameof(ImportMethod.Physical) : null,
            Databases = order.Databases?.ToList(),
            Skip = order.Skip?.ToList(),
            Address = order.ClusterAddress,
        };
    }

    /// <summary>The cluster that <c>import start</c> is to create. Null if the named cluster exists, or none is named.</summary>
    private async Task<DatabaseCluster?> NewClusterAsync(KubernetesCall call, ImportOrder order)
    {
        int? major = call.Value(_version);
        string? name = call.ClusterName is { } given ? ObjectName.Checked(given, "cluster") : null;
        var api = await call.ApiAsync();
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
        if ((major is not null && major != existing?.Spec.Postgres.Version) || (order.Method == ImportMethod.Physical && !isPhysical))
        {
            throw CliException.Usage("--postgres and --physical are for a new cluster", "write a name that no cluster has.");
        }

        return null;
    }
}

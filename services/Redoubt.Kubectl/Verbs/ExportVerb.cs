using System.CommandLine;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Operations;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt export</c>.</summary>
internal sealed class ExportVerb : Verb
{
    public override string Name => "export";

    public override string Details => """
        Returns when the copy is under way; import status, verify, cutover and cancel do the rest. The compute pods are replaced
        once, for the Secret and for wal_level = logical.
        """;

    public override IReadOnlyList<string> Examples => ["export shop --to postgresql://postgres@other-rw/postgres"];

    public override IReadOnlyList<Option> OwnOptions =>
        [ImportOptions.To, ImportOptions.Secret, .. ImportOptions.Databases.All, .. ImportOptions.Skip.All, ImportOptions.Address];

    public override TimeSpan DefaultTimeout => TimeSpan.FromMinutes(30);

    public override async Task<int> RunAsync(Invocation invocation)
    {
        var (spec, uri) = ImportOptions.Read(invocation, ImportOptions.To);
        var cluster = await invocation.ClusterAsync(ImportOptions.NameIn(invocation.Name), "Which cluster?");
        await new ImportOperations(await invocation.ApiAsync(), cluster, invocation.Deadline, isExport: true).StartAsync(spec, uri);
        return 0;
    }
}

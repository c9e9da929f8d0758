using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Kubectl.Conversion;
using Redoubt.Kubectl.Conversion.Fields;
using Redoubt.Manifests;
using static Redoubt.CommandLine.SharedOptions;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt convert</c>: turns CloudNativePG's manifests into Redoubt's.</summary>
internal static class ConvertVerb
{
    public static Listing Create()
    {
        var files = Value<string[]>("--file", "FILE", "CloudNativePG's manifests, or - for standard input. May be repeated.", "-f");
        files.Arity = ArgumentArity.OneOrMore;
        files.AllowMultipleArgumentsPerToken = true;
        var name = NewCluster().WithNote("Default: the old name with -redoubt.");
        var verb = new Verb(
            "convert", "Turn CloudNativePG's manifests into Redoubt's.", "-f cluster.yaml -f pooler.yaml > shop.yaml",
            files.AsRequired(), name)
        {
            NamesCluster = false,
        };
        verb.Explain(
            """
            Reads Cluster, Pooler, Database, DatabaseRole, ScheduledBackup and ObjectStore, and contacts no server.
            Prints a DatabaseCluster that imports from the running cluster. Standard error names each field that is not carried.
            If a rule that restricts access cannot be carried, it prints no resources and fails.
            """);
        verb.Runs<Call>(call => RunAsync(call, call.Value(files)!, call.Value(name)));
        return new Listing(Listing.Tools, "Convert CloudNativePG's manifests", verb);
    }

    private static async Task RunAsync(Call call, string[] files, string? name)
    {
        List<InputObject> inputs = [];
        foreach (string file in files)
        {
            string text = await ManifestFile.ReadAsync(file, call.Cancellation);
            inputs.AddRange(InputObject.AllOf(ManifestFile.NameOf(file), text));
        }

        var result = Converter.Run(inputs, name);
        await call.Output.WriteAsync(result.Resources);
        await Console.Error.WriteAsync(result.Report);
    }
}

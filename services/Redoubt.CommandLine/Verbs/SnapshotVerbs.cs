using System.CommandLine;
using static Redoubt.CommandLine.SharedOptions;

namespace Redoubt.CommandLine.Verbs;

/// <summary>The verb <c>snapshot</c> and its subcommands.</summary>
internal abstract class SnapshotVerbs<TCall> : VerbSet
    where TCall : Call
{
    protected SnapshotVerbs()
    {
        var name = new Argument<string>("NAME") { Description = "Snapshot name." };
        var newName = new Argument<string?>("NAME")
        {
            Description = "Snapshot name, of lower-case letters, digits and '-' (default: one with the current time).",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var cluster = NewCluster().AsRequired();
        Add(Listing.Backup, "Create, list, delete and restore snapshots", new Verb(
            "snapshot",
            "Manage snapshots. Storage takes them without involving PostgreSQL.",
            "create before-upgrade",
            new Verb("create", "Take a snapshot of everything committed so far.", "before-upgrade", newName, Output())
                .Runs<TCall>(async call => call.Print(await CreateAsync(call, call.Value(newName)))),
            new Verb("list", "List the snapshots.", "-o json", Output())
                .Runs<TCall>(async call => call.Print(await ListAsync(call))),
            new Verb("delete", "Delete a snapshot and free its space.", "before-upgrade", name, Output())
                .Runs<TCall>(async call => call.Print(await DeleteAsync(call, call.Value(name)!))),
            new Verb(
                "restore", "Create a cluster from a snapshot. It is usable at once, and pages are copied in the background.",
                "before-upgrade --as trial", name, cluster)
                .Runs<TCall>(call => RestoreAsync(call, call.Value(name)!, call.Value(cluster)!))));
    }

    protected abstract Task<Report> CreateAsync(TCall call, string? name);

    protected abstract Task<Report> ListAsync(TCall call);

    protected abstract Task<Report> DeleteAsync(TCall call, string name);

    /// <returns>The exit status.</returns>
    protected abstract Task<int> RestoreAsync(TCall call, string name, string cluster);
}

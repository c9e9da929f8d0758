using System.CommandLine;
using Redoubt.Control.History;
using Redoubt.Kubectl.CommandLine;

namespace Redoubt.Kubectl.Verbs.History;

/// <summary><c>kubectl redoubt undo</c>.</summary>
internal sealed class UndoVerb : PodVerb
{
    private static readonly Option<bool> Apply = Options.Flag("--apply", "Run the SQL in one transaction, instead of printing it.");
    private static readonly Option<bool> Skip = Options.Flag("--skip-conflicts", "Leave rows that have changed since, and undo the rest.");
    private static readonly Option<string> Output = OutputOption("table|json|sql", "Output format.");

    public override string Name => "undo";

    public override string Summary => "Print or run the SQL that reverses one transaction.";

    public override string Details =>
        $"XID is the number that history or txid_current() prints. Rows that have changed since are conflicts, and stop the undo.\n{InPod}";

    public override IReadOnlyList<string> Examples => ["undo shop 8812", "undo shop 8812 --apply"];

    public override string Syntax => "[NAME] XID";

    public override string SecondWord => "XID";

    protected override IReadOnlyList<Option> VerbOptions => [Apply, Skip, Output];

    protected override (string? Cluster, HistoryArguments Arguments) Read(Invocation invocation) => (
        invocation.Words is [var cluster, _] ? cluster : null,
        new HistoryArguments(HistoryVerb.Undo)
        {
            Xid = invocation.Words is [.., var xid] ? xid : null,
            Apply = invocation.Has(Apply),
            SkipConflicts = invocation.Has(Skip),
            Output = invocation.Value(Output),
        });
}

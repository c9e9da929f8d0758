using System.CommandLine;
using Redoubt.Control.History;
using Redoubt.Kubectl.CommandLine;

namespace Redoubt.Kubectl.Verbs.History;

/// <summary><c>kubectl redoubt diff</c>.</summary>
internal sealed class DiffVerb : PodVerb
{
    private static readonly Option<string> From = Options.Value("--from", Options.Point, "The earlier state.");
    private static readonly Option<string> To = Options.Value("--to", Options.Point, "The later state. Default: now.");
    private static readonly Option<string> Branch = Options.Value("--branch", "BRANCH", "Compare this branch with where it began.");
    private static readonly Option<string> Limit = Options.Value("--limit", "N", "Show N rows of each table; 0 shows all.");
    private static readonly Option<string> Database = Options.Value("--database", "DATABASE", "Only this database.");
    private static readonly Option<string> Output = OutputOption("table|json|sql", "Output format.");

    public override string Name => "diff";

    public override string Summary => "Show the rows and the schema that differ between two points in time, or in a branch.";

    public override string Details => $"SNAPSHOT is a DatabaseSnapshot, and BRANCH a DatabaseBranch.\n{InPod}";

    public override IReadOnlyList<string> Examples => ["diff shop --from '1 hour ago' --table orders", "diff --branch pr-123 -o sql"];

    public override int MostWords => 1;

    protected override IReadOnlyList<Option> VerbOptions => [From, To, Branch, Table, Limit, Database, Output];

    protected override (string? Cluster, HistoryArguments Arguments) Read(Invocation invocation) => (
        invocation.Name,
        new HistoryArguments(HistoryVerb.Diff)
        {
            From = invocation.Value(From),
            To = invocation.Value(To),
            Branch = invocation.Value(Branch),
            Table = invocation.Value(Table),
            Limit = invocation.Value(Limit),
            Database = invocation.Value(Database),
            Output = invocation.Value(Output),
        });
}

using System.CommandLine;
using Redoubt.Control.History;
using Redoubt.Kubectl.CommandLine;

namespace Redoubt.Kubectl.Verbs.History;

/// <summary><c>kubectl redoubt history</c>.</summary>
internal sealed class ListVerb : PodVerb
{
    private static readonly Option<string> Since = Options.Value("--since", "TIME", "The oldest commit, such as '2 hours ago' or 2h.");
    private static readonly Option<string> Until = Options.Value("--until", "TIME", "The newest commit.");
    private static readonly Option<string> MinRows =
        Options.Value("--min-rows", "N", "Only transactions that changed at least N rows, or dropped or truncated something.");
    private static readonly Option<string> Limit = Options.Value("--limit", "N", "Only the newest N transactions; 0 lists all.");
    private static readonly Option<string> Database = Options.Value("--database", "DATABASE", "Only this database.");
    private static readonly Option<string> Output = OutputOption("table|json", "Output format.");

    public override string Name => "history";

    public override string Summary => "List committed transactions with their tables and rows.";

    public override string Details => $"It reaches back about a minute, or as far as spec.history.window.\n{InPod}";

    public override IReadOnlyList<string> Examples => ["history shop --since '2 hours ago' --table orders --min-rows 1000"];

    public override int MostWords => 1;

    protected override IReadOnlyList<Option> VerbOptions => [Since, Until, Table, MinRows, Limit, Database, Output];

    protected override (string? Cluster, HistoryArguments Arguments) Read(Invocation invocation) => (
        invocation.Name,
        new HistoryArguments(HistoryVerb.List)
        {
            Since = invocation.Value(Since),
            Until = invocation.Value(Until),
            Table = invocation.Value(Table),
            MinRows = invocation.Value(MinRows),
            Limit = invocation.Value(Limit),
            Database = invocation.Value(Database),
            Output = invocation.Value(Output),
        });
}

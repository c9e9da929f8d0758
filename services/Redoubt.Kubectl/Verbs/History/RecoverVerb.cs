using System.CommandLine;
using Redoubt.Control.History;
using Redoubt.Kubectl.CommandLine;

namespace Redoubt.Kubectl.Verbs.History;

/// <summary><c>kubectl redoubt recover table</c>.</summary>
internal sealed class RecoverVerb : PodVerb
{
    private static readonly Option<string> Before = Options.Value("--before", "XID", "The table as it was just before this transaction.");
    private static readonly Option<string> At = Options.Value("--at", Options.Point, "The table as it was at this point.");
    private static readonly Option<string> As = Options.Value("--as", "TABLE", "Recover it under this name, beside the present table.");
    private static readonly Option<bool> Replace = Options.Flag("--replace", "Give the present table the old rows.");
    private static readonly Option<string> Database = Options.Value("--database", "DATABASE", "The table's database.");
    private static readonly Option<string> Output = OutputOption("table|json", "Output format.");

    public override string Name => "recover";

    public override string Summary => "Bring one table back as it was, into the live database.";

    public override string Details =>
        $"A table that no longer exists comes back under its own name. --replace first creates a DatabaseSnapshot.\n{InPod}";

    public override IReadOnlyList<string> Examples =>
        ["recover table orders --before 8812 --cluster shop", "recover shop table orders --at '10 minutes ago' --as orders_old"];

    public override string Syntax => "[NAME] table TABLE";

    public override string SecondWord => "TABLE";

    public override int MostWords => 3;

    protected override IReadOnlyList<Option> VerbOptions => [Before, At, As, Replace, Database, Output];

    protected override (string? Cluster, HistoryArguments Arguments) Read(Invocation invocation)
    {
        var (cluster, table) = invocation.Words switch
        {
            ["table", var only] => (null, only),
            [var name, "table", var last] => ((string?)name, last),
            _ => throw PluginException.Usage("Write recover table TABLE; see kubectl redoubt recover --help"),
        };
        return (cluster, new HistoryArguments(HistoryVerb.Recover)
        {
            Table = table,
            Xid = invocation.Value(Before),
            At = invocation.Value(At),
            As = invocation.Value(As),
            Replace = invocation.Has(Replace),
            Database = invocation.Value(Database),
            Output = invocation.Value(Output),
        });
    }
}

using Redoubt.CommandLine;
using Redoubt.Control.History;
using Redoubt.Kubectl.CommandLine;

namespace Redoubt.Kubectl.Verbs.History;

/// <summary><c>kubectl redoubt recover table</c>.</summary>
internal sealed class RecoverVerb() : PodVerb(OptionSets.Recover())
{
    public override string Name => "recover";

    public override string Details =>
        $"A table that no longer exists comes back under its own name. --replace first creates a DatabaseSnapshot.\n{InPod}";

    public override IReadOnlyList<string> Examples =>
        ["recover table orders --before 8812 --cluster shop", "recover shop table orders --at '10 minutes ago' --as orders_old"];

    public override string Syntax => "[NAME] table TABLE";

    public override string SecondWord => "TABLE";

    public override int MostWords => 3;

    protected override (string? Cluster, HistoryArguments Arguments) ReadWords(Invocation invocation, HistoryArguments options)
    {
        var (cluster, table) = invocation.Words switch
        {
            ["table", var only] => (null, only),
            [var name, "table", var last] => ((string?)name, last),
            _ => throw PluginException.Usage("Write recover table TABLE; see kubectl redoubt recover --help"),
        };
        return (cluster, options with { Table = table });
    }
}

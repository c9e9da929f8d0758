using Redoubt.CommandLine;
using Redoubt.Control.History;
using Redoubt.Kubectl.CommandLine;

namespace Redoubt.Kubectl.Verbs.History;

/// <summary><c>kubectl redoubt recover</c>.</summary>
internal sealed class RecoverVerb() : PodVerb(OptionSets.Recover())
{
    public override string Name => "recover";

    public override string Details =>
        $"A table that no longer exists comes back under its own name. --replace first creates a DatabaseSnapshot.\n{InPod}";

    public override IReadOnlyList<string> Examples =>
        ["recover table orders --before 8812 --cluster shop", "recover shop table orders --at '10 minutes ago' --as orders_old"];

    public override string Syntax => "[NAME] table TABLE...|schema SCHEMA|database DATABASE";

    public override string SecondWord => "TABLE";

    public override int MostWords => int.MaxValue;

    protected override (string? Cluster, HistoryArguments Arguments) ReadWords(Invocation invocation, HistoryArguments options)
    {
        string[] words = [.. invocation.Words];
        return words switch
        {
            [var name, var kind, _, ..] when ScopeOf(kind) is { } scope => (name, options with { Scope = scope, Names = words[2..] }),
            [var kind, _, ..] when ScopeOf(kind) is { } scope => (null, options with { Scope = scope, Names = words[1..] }),
            _ => throw PluginException.Usage(
                "Write recover table TABLE, recover schema SCHEMA or recover database DATABASE; see kubectl redoubt recover --help"),
        };
    }

    private static RecoveryScope? ScopeOf(string word) => word switch
    {
        "table" => RecoveryScope.Table,
        "schema" => RecoveryScope.Schema,
        "database" => RecoveryScope.Database,
        _ => null,
    };
}

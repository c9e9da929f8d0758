using Redoubt.CommandLine;

namespace Redoubt.Kubectl.Verbs.History;

/// <summary><c>kubectl redoubt history</c>.</summary>
internal sealed class TransactionsVerb() : PodVerb(OptionSets.History())
{
    public override string Name => "history";

    public override string Details => $"It reaches back as far as the history window; see kubectl redoubt status.\n{InPod}";

    public override IReadOnlyList<string> Examples => ["history shop --since '2 hours ago' --table orders --min-rows 1000"];

    public override int MostWords => 1;
}

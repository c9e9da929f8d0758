using Redoubt.CommandLine;

namespace Redoubt.Kubectl.Verbs.History;

/// <summary><c>kubectl redoubt diff</c>.</summary>
internal sealed class DiffVerb() : PodVerb(OptionSets.Diff())
{
    public override string Name => "diff";

    public override string Details => $"SNAPSHOT is a DatabaseSnapshot, and BRANCH a DatabaseBranch.\n{InPod}";

    public override IReadOnlyList<string> Examples => ["diff shop --from '1 hour ago' --table orders", "diff --branch pr-123 -o sql"];

    public override int MostWords => 1;
}

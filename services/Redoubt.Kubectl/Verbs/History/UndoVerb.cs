using Redoubt.CommandLine;
using Redoubt.Control.History;
using Redoubt.Kubectl.CommandLine;

namespace Redoubt.Kubectl.Verbs.History;

/// <summary><c>kubectl redoubt undo</c>.</summary>
internal sealed class UndoVerb() : PodVerb(OptionSets.Undo())
{
    public override string Name => "undo";

    public override string Details =>
        $"XID is the number that history or txid_current() prints. Rows that have changed since are conflicts, and stop the undo.\n{InPod}";

    public override IReadOnlyList<string> Examples => ["undo shop 8812", "undo shop 8812 --apply"];

    public override string Syntax => "[NAME] [XID...]";

    public override string SecondWord => "XID";

    public override int MostWords => int.MaxValue;

    /// <summary>A cluster's name begins with a letter.</summary>
    protected override (string? Cluster, HistoryArguments Arguments) ReadWords(Invocation invocation, HistoryArguments options) =>
        invocation.Words is [[>= 'a' and <= 'z', ..] cluster, ..] && (invocation.Words is not [_] || options.Since is not null)
            ? (cluster, options with { Xids = [.. invocation.Words.Skip(1)] })
            : (null, options with { Xids = invocation.Words });
}

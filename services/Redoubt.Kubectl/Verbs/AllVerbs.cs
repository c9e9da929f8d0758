using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Verbs.History;

namespace Redoubt.Kubectl.Verbs;

/// <summary>The verbs of the plugin, in the order of its reference.</summary>
internal static class AllVerbs
{
    public static IReadOnlyList<Verb> Create() =>
    [
        new StatusVerb(), new ListVerb(),
        new PsqlVerb(), new SwitchoverVerb(), new PromoteVerb(), new DemoteVerb(), new RejoinVerb(),
        new SnapshotVerb(), new RestoreVerb(), new TransactionsVerb(),
        new RecoverVerb(), new DiffVerb(), new UndoVerb(), new BranchVerb(), new StreamVerb(), new ImportVerb(), new ExportVerb(),
        new UpgradeVerb(), new BenchVerb(), new SleepVerb(), new WakeVerb(), new RestartGatewaysVerb(), new LogsVerb(), new ReportVerb(),
        new LoadVerb(), new ConsoleVerb(),
    ];
}

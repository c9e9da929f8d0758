using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench;

/// <summary>What a transaction costs, of both sides.</summary>
internal static class CommitParts
{
    /// <summary>Adds the parts of one row.</summary>
    public static void Add(BenchReport report, string of, TurnFigures ours, TurnFigures theirs)
    {
        RoleParts.Add(report, of, "processor", "us/transaction", ours.CpuUs, theirs.CpuUs, label: "CPU time");
        report.AddPart(of, "processor: rest of the machine", "us/transaction", ours.OthersCpuSeconds / ours.Transactions * 1e6, theirs.OthersCpuSeconds / theirs.Transactions * 1e6,
            label: "CPU time: rest of the machine");
        report.AddPart(of, "processors busy", "%", ours.Machine.BusyShare * 100, theirs.Machine.BusyShare * 100, label: "CPU utilization");
        report.AddPart(of, "steal time", "%", ours.Machine.StealShare * 100, theirs.Machine.StealShare * 100);
        report.AddPart(of, "rounds to the quorum | flushes of the primary's log", "per transaction", ours.Rounds, theirs.Rounds,
            label: "quorum round trips | WAL flushes of the primary");
        AddLog(report, of, ours, theirs);
        RoleParts.Add(report, of, "context switches", "per transaction", ours.Switches, theirs.Switches);
        if (ours.SystemCalls is null && theirs.SystemCalls is null)
        {
            return;
        }

        RoleParts.Add(report, of, "system calls", "per transaction", roles => Calls(ours, roles), roles => Calls(theirs, roles));
        report.AddPart(
            of, "system calls of agent + storage | walsenders + standbys", "per round", Calls(ours, Roles.Agent, Roles.Storage) / ours.Rounds,
            Calls(theirs, Roles.WalSenders, Roles.WalReceivers, Roles.StandbyStartups, Roles.StandbyRest) / theirs.Rounds);
    }

    /// <summary>Adds the part that shows whether stock wrote full-page images.</summary>
    public static void AddLog(BenchReport report, string of, TurnFigures ours, TurnFigures theirs) => report.AddPart(
        of, "log sent to all copies", "B/transaction", ours.Counters.BytesSent / ours.Transactions,
        theirs.Counters.BytesSent / theirs.Transactions, label: "WAL sent to all copies");

    private static double? Calls(TurnFigures figures, params ReadOnlySpan<string> roles) => RoleParts.Sum(figures.SystemCalls, calls => calls, roles);
}

using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Local.Requests;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt drill</c>: faults on purpose.</summary>
internal static class DrillCommand
{
    public static Command Create()
    {
        var drill = new Verb("drill", "Inject a fault. TARGET is primary (whichever process that is), compute, replica-N, storage-N, gateway, branch-NAME, stream-NAME, stream-NAME-reader or zone-a.", "kill storage-2");
        Add(drill, "kill", "Kill the target's process tree with SIGKILL. The supervisor restarts it.", "compute");
        Add(drill, "stop", "Kill the target and keep it down until drill start.", "zone-a");
        Add(drill, "start", "Start a target that drill stop stopped.", "zone-a");
        Add(drill, "wipe", "Kill the target and delete its disk.", "compute");
        Add(drill, "corrupt", "Flip bits in the log files of a storage process.", "storage-0 --bytes 64", new Option<long>("--bytes") { Description = "Number of bytes to corrupt.", DefaultValueFactory = _ => 16 }.Within(1, 1 << 20));
        Add(drill, "partition", "Cut the target off from all other processes.", "storage-1");
        Add(drill, "flap", "Take the target's network link down and up repeatedly.", "storage-1 --ms 300", new Option<long>("--ms") { Description = "Length of each down and up period, in milliseconds.", DefaultValueFactory = _ => 300 }.Within(20, 60_000));
        Add(drill, "heal", "End partition, slow, flap and fill.", "storage-1");
        Add(drill, "slow", "Delay the target's responses.", "storage-1 --ms 200", new Option<long>("--ms") { Description = "Delay in milliseconds, up to 60000.", Required = true }.Within(0, 60_000));
        Add(drill, "fill", "Make the target's disk full.", "storage-1");
        drill.Add(Archive());
        return drill;
    }

    private static Command Archive()
    {
        var fault = new Argument<string>("FAULT") { Description = "slow, down, busy (503), lost (interrupted uploads), torn or old (truncated or stale reads), or none." };
        fault.AcceptOnlyFromAmong("slow", "down", "busy", "lost", "torn", "old", "none");
        return new Verb("archive", "Inject a fault into the object store, for all storage processes.", "down", fault)
            .Runs<LocalCall>(call => call.RequestAsync(new ControlRequest.Drill("archive", call.Value(fault)!)));
    }

    private static void Add(Command drill, string kind, string does, string example, Option<long>? amount = null)
    {
        var target = new Argument<string>("TARGET") { Description = "primary, compute, replica-N, storage-N, gateway, branch-NAME, stream-NAME, stream-NAME-reader or zone-a." };
        drill.Add(new Verb(kind, does, example, amount is null ? [target] : [target, amount]).Runs<LocalCall>(call =>
            call.RequestAsync(new ControlRequest.Drill(kind, call.Value(target)!, amount is null ? 0 : call.Value(amount)), destructive: true)));
    }
}

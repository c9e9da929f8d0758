using System.CommandLine;
using Redoubt.Local.Requests;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt drill</c>: faults on purpose.</summary>
internal static class DrillCommand
{
    public static Command Create()
    {
        var drill = new Command("drill", "Inject a fault. TARGET is primary (whichever process that is), compute, replica-N, storage-N, gateway, branch-NAME, stream-NAME, stream-NAME-reader or zone-a.\n\nExample: ./redoubt drill kill storage-2");
        Add(drill, "kill", "Kill the target's process tree with SIGKILL. The supervisor restarts it.", "drill kill compute");
        Add(drill, "stop", "Kill the target and keep it down until drill start.", "drill stop zone-a");
        Add(drill, "start", "Start a target that drill stop stopped.", "drill start zone-a");
        Add(drill, "wipe", "Kill the target and delete its disk.", "drill wipe compute");
        Add(drill, "corrupt", "Flip bits in the log files of a storage process.", "drill corrupt storage-0 --bytes 64", new Option<long>("--bytes") { Description = "Number of bytes to corrupt.", DefaultValueFactory = _ => 16 }.Within(1, 1 << 20));
        Add(drill, "partition", "Cut the target off from all other processes.", "drill partition storage-1");
        Add(drill, "flap", "Take the target's network link down and up repeatedly.", "drill flap storage-1 --ms 300", new Option<long>("--ms") { Description = "Length of each down and up period, in milliseconds.", DefaultValueFactory = _ => 300 }.Within(20, 60_000));
        Add(drill, "heal", "End partition, slow, flap and fill.", "drill heal storage-1");
        Add(drill, "slow", "Delay the target's responses.", "drill slow storage-1 --ms 200", new Option<long>("--ms") { Description = "Delay in milliseconds, up to 60000.", Required = true }.Within(0, 60_000));
        Add(drill, "fill", "Make the target's disk full.", "drill fill storage-1");
        drill.Add(Archive());
        return drill;
    }

    private static Command Archive()
    {
        var (name, dir) = (ClusterOptions.Name(), ClusterOptions.Dir());
        var fault = new Argument<string>("FAULT") { Description = "slow, down, busy (503), lost (interrupted uploads), torn or old (truncated or stale reads), or none." };
        fault.AcceptOnlyFromAmong("slow", "down", "busy", "lost", "torn", "old", "none");
        var command = new Command("archive", "Inject a fault into the object store, for all storage processes.\n\nExample: ./redoubt drill archive down") { fault, name, dir };
        command.SetAction(async (parsed, cancellation) =>
        {
            Console.WriteLine((await ControlClient.AskAsync(ClusterOptions.Paths(parsed, name, dir), new ControlRequest("archive", parsed.GetValue(fault), 0), cancellation)).Done);
            return 0;
        });
        return command;
    }

    private static void Add(Command drill, string kind, string does, string example, Option<long>? amount = null)
    {
        var name = ClusterOptions.Name();
        var dir = ClusterOptions.Dir();
        var target = new Argument<string>("TARGET") { Description = "primary, compute, replica-N, storage-N, gateway, branch-NAME, stream-NAME, stream-NAME-reader or zone-a." };
        var command = new Command(kind, $"{does}\n\nExample: ./redoubt {example}") { target, name, dir };
        if (amount is not null)
        {
            command.Add(amount);
        }

        command.SetAction(async (parsed, cancellation) =>
        {
            var request = new ControlRequest(kind, parsed.GetValue(target), amount is null ? 0 : parsed.GetValue(amount));
            Console.WriteLine((await ControlClient.AskAsync(ClusterOptions.Paths(parsed, name, dir, destructive: true), request, cancellation)).Done);
            return 0;
        });
        drill.Add(command);
    }
}

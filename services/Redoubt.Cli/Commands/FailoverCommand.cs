using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Local.Requests;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt failover</c> and <c>./redoubt switchover</c>.</summary>
internal static class FailoverCommand
{
    public static Command Create(string verb, string does)
    {
        var name = ClusterOptions.Name();
        var dir = ClusterOptions.Dir();
        var to = SharedOptions.Successor();
        var command = new Command(verb, $"{does}\n\nExample: ./redoubt {verb} --to replica-0") { to, name, dir };
        command.SetAction(async (parsed, cancellation) =>
        {
            var request = new ControlRequest(verb, parsed.GetValue(to));
            Console.WriteLine((await ControlClient.AskAsync(ClusterOptions.Paths(parsed, name, dir), request, cancellation)).Done);
            return 0;
        });
        return command;
    }
}

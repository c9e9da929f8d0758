using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Cli.Shell;

/// <summary>Prepares the process, and runs one command line.</summary>
internal static class CommandRunner
{
    public static Task<int> RunAsync(string[] args, ToolsProgram.CreateCommand? createTool = null)
    {
        // These write no data of a cluster, and run other people's programs.
        if (args is not ["psql" or "test" or "pack" or "kind" or "bench" or "simulate", ..] and not ["verify", "redo", ..])
        {
            PrivateFiles.SetUmask();
        }

        CommandTree.Announce();
        CommandName.ApplyToConsole();
        return CommandTree.Create(createTool).RunAsync(args);
    }
}

using Redoubt.Cli.Shell;
using Redoubt.Tools.Commands;

// ./redoubt forwards bench, test, pack, simulate and verify redo to this program.
return await CommandRunner.RunAsync(args, ToolCommands.Create);

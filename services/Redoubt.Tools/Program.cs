using Redoubt.Cli.Commands;
using Redoubt.Cli.Shell;
using Redoubt.Tools.Commands;

// ./redoubt forwards bench, test, pack, simulate and verify redo to this program.
LocalCall.WidenTables();
return await CommandRunner.RunAsync(args, ToolCommands.Create);

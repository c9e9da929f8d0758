using Redoubt.Cli.Shell;

// ./redoubt: the command line of a local cluster. Benchmarks, tests and packing are services/Redoubt.Tools.
return ToolsProgram.Handles(args) ? ToolsProgram.Run(args) : await CommandRunner.RunAsync(args);

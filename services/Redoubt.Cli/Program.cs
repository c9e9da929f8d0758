using System.CommandLine;
using Redoubt.Cli.Shell;
using Redoubt.CommandLine;
using Redoubt.Local;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;
using Spectre.Console;

// ./redoubt: the command line of a local cluster, its drills, benchmarks and checks. See docs for the contract of each command.
AppDomain.CurrentDomain.UnhandledException += (_, e) => Environment.Exit(Failure.Report((Exception)e.ExceptionObject, Console.Error));
try
{
    // These write no data of a cluster, and run other people's programs.
    if (args is not ["psql" or "test" or "pack" or "kind" or "bench" or "simulate", ..] and not ["verify", "redo", ..])
    {
        PrivateFiles.SetUmask();
    }

    CommandTree.Announce();
    CommandName.ApplyToConsole();
    if (Console.IsOutputRedirected)
    {
        // Eighty columns are a guess when nobody looks; tables then stay in one piece.
        AnsiConsole.Profile.Width = 160;
    }

    return await CommandTree.Parse(args).InvokeAsync(
        new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = TimeSpan.FromMinutes(2) });
}
catch (OperationCanceledException e) when (e.InnerException is not TimeoutException)
{
    return CliException.Failed;
}
catch (CliException e)
{
    return Failure.Report(new CliException(EarliestPointAdvice.AddTo(e.Message, "./redoubt", args), e.ExitCode), Console.Error);
}
catch (Exception e)
{
    return Failure.Report(e, Console.Error);
}

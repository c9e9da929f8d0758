using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Control.Imports;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Imports;
using Redoubt.Local.Requests;

namespace Redoubt.Cli.Commands.Imports;

/// <summary><c>./redoubt import</c>. The commands after the start serve an export too.</summary>
internal static class ImportCommand
{
    public static Command Create() =>
        new("import", $"{SharedVerbs.Summary("import")}\n\nExample: ./redoubt import status")
        {
            ImportStart.Check(), ImportStart.Start(), Status(), Verify(), Cutover(), Rollback(), Cancel(),
        };

    private static Command Status()
    {
        var options = new ImportOptions();
        string does = SharedVerbs.Summary("import status");
        return options.Make("status", does, "import status -o json", [options.Output], async (parsed, cancel) =>
        {
            var paths = options.Paths(parsed, destructive: false);
            string name = NameOf(paths);
            var status = await ImportClient.ReadAsync(paths, cancel) ?? throw ImportClient.None(name, paths);
            if (!status.IsSettled && await ControlClient.TryAskAsync(paths, new("import", Import: new(ImportVerb.Show)), cancel) is null)
            {
                status = status with { Problem = $"{name} is stopped; start it with ./redoubt up {paths.Options(name)}" };
            }

            Print(status, options.IsJson(parsed), status.Page());
            return 0;
        });
    }

    private static Command Verify()
    {
        var options = new ImportOptions();
        string does = $"{SharedVerbs.Summary("import verify")} Waits for the copy first.";
        return options.Make("verify", does, "import verify", [options.Output], async (parsed, cancel) =>
        {
            bool isJson = options.IsJson(parsed);
            var result = await ImportProgress.ShowAsync(options.Paths(parsed, destructive: false), isJson, c => c.VerifyAsync(cancel));
            Print(result, isJson, result.IsEqual() ? [result.Summary()] : result.Differences);
            return result.IsEqual() ? 0 : throw new CliException(result.Failure());
        });
    }

    private static Command Cutover()
    {
        var options = new ImportOptions();
        var reverse = SharedOptions.Reverse();
        string does = $"{SharedVerbs.Summary("import cutover")} "
            + "Returns when the target takes writes.";
        Option[] own = [reverse, options.Address, .. options.Skip.All, options.Output];
        return options.Make("cutover", does, "import cutover --reverse", own, (parsed, cancel) =>
        {
            var order = options.Order(parsed, ImportGoal.Cutover) with { Reverse = parsed.GetValue(reverse) };
            return order is { Reverse: false, ClusterAddress: not null }
                ? throw new CliException("--address is used only by --reverse; add that, or leave it out.", CliException.WrongUsage)
                : CutOverAsync(options, parsed, order, cancel);
        });
    }

    private static Command Rollback()
    {
        var options = new ImportOptions();
        string does = SharedVerbs.Summary("import rollback");
        return options.Make("rollback", does, "import rollback", [.. options.Skip.All, options.Output], (parsed, cancel) =>
            CutOverAsync(options, parsed, options.Order(parsed, ImportGoal.Rollback), cancel));
    }

    private static Command Cancel()
    {
        var options = new ImportOptions();
        var force = new Option<bool>("--force") { Description = "Give up on a server that does not answer, and print what it keeps." };
        string does = $"{SharedVerbs.Summary("import cancel")} The password is forgotten. "
            + "Before the cutover, the copied databases are dropped. After it, all data stays.";
        return options.Make("cancel", does, "import cancel", [force, options.Output], async (parsed, cancel) =>
        {
            var (paths, isJson) = (options.Paths(parsed), options.IsJson(parsed));
            ImportStatus status;
            try
            {
                status = await ImportProgress.ShowAsync(paths, isJson, client => client.CancelAsync(cancel));
            }
            catch (CliException e) when (new ImportFolder(paths) is { Order.Goal: ImportGoal.Cancel, Status: { IsAnswered: true } left })
            {
                if (!parsed.GetValue(force))
                {
                    throw new CliException($"{e.Message}\nThe cancel is retried; --force gives it up. {left.LeftBehind()}");
                }

                await new ImportClient(paths, _ => { }).ForgetAsync(left.Id!);
                Console.Error.WriteLine(left.LeftBehind());
                await PhysicalStart.DiscardAsync(left, paths, cancel);
                Print(left, isJson, [$"The {left.Noun()} is given up."]);
                return 0;
            }

            await PhysicalStart.DiscardAsync(status, paths, cancel);
            Print(status, isJson, [(status with { PauseMs = null }).Outcome(NameOf(paths)), .. status.WarningLines()]);
            return 0;
        });
    }

    private static async Task<int> CutOverAsync(ImportOptions options, ParseResult parsed, ImportOrder order, CancellationToken cancel)
    {
        var (paths, isJson) = (options.Paths(parsed), options.IsJson(parsed));
        var status = await ImportProgress.ShowAsync(paths, isJson, client => client.CutOverAsync(order, cancel));
        Print(status, isJson, [status.Outcome(NameOf(paths))]);
        if (!isJson && status.IsCutOver != status.IsExport)
        {
            Console.WriteLine(ClusterStart.WriteUris(await ControlClient.StatusAsync(paths, cancel))[0]);
        }

        foreach (string warning in status.WarningLines())
        {
            Console.Error.WriteLine(warning);
        }

        return 0;
    }

    private static string NameOf(ClusterPaths paths) => ClusterSpec.Load(paths.Spec)?.Name
        ?? throw new CliException($"There is no cluster in {paths.Folder}; ./redoubt import start makes one.");

    private static void Print<T>(T value, bool isJson, IEnumerable<string> lines)
    {
        if (isJson)
        {
            ImportOptions.PrintJson(value);
            return;
        }

        foreach (string line in lines)
        {
            Console.WriteLine(line);
        }
    }
}

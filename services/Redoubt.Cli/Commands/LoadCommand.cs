using System.CommandLine;
using Redoubt.Control.Load;
using Redoubt.Control.Load.Drawing;
using Redoubt.Local;
using Redoubt.Local.Load;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt load</c>.</summary>
internal static class LoadCommand
{
    public static Command Create()
    {
        var since = new Option<string?>("--since") { HelpName = "TIME", Description = LoadHelp.Since };
        var until = new Option<string?>("--until") { HelpName = "TIME", Description = LoadHelp.Until };
        var by = new Option<string?>("--by") { Description = LoadHelp.By };
        by.CompletionSources.Add(LoadHelp.Dimensions.Split('|'));
        var branch = new Option<string?>("--branch") { HelpName = "NAME", Description = LoadHelp.Branch };
        var instance = new Option<string?>("--instance") { HelpName = "NAME", Description = LoadHelp.Instance };
        var (output, name, dir) = (ClusterOptions.Output(), ClusterOptions.Name(), ClusterOptions.Dir());
        var command = new Command("load", $"{LoadHelp.Summary}\n\nExample: ./redoubt load --since 15m --by query")
        {
            since, until, by, branch, instance, output, name, dir,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var arguments = new LoadArguments
            {
                Since = parsed.GetValue(since),
                Until = parsed.GetValue(until),
                By = parsed.GetValue(by),
                Branch = parsed.GetValue(branch),
                Instance = parsed.GetValue(instance),
                Output = parsed.GetValue(output),
            };
            LoadQuery query;
            try
            {
                query = arguments.ToQuery(DateTimeOffset.UtcNow);
            }
            catch (FormatException e)
            {
                throw new CliException(e.Message, CliException.WrongUsage);
            }

            var paths = ClusterOptions.Paths(parsed, name, dir);
            query = query with { Volume = await LocalLoad.VolumeAsync(paths, arguments.Branch, cancellation) };
            string cluster = paths.TryLoad()?.Name ?? parsed.GetValue(name)!;
            await LoadPage.PrintAsync(arguments, query, cluster, asked => LocalLoad.ReadAsync(paths, asked, cancellation));
            return 0;
        });
        return command;
    }
}

using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Control.Load;
using Redoubt.Local;
using Redoubt.Local.Load;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt load</c>.</summary>
internal static class LoadCommand
{
    public static Command Create()
    {
        var (options, name, dir) = (OptionSets.Load(), ClusterOptions.Name(), ClusterOptions.Dir());
        var command = new Command("load", $"{SharedVerbs.Summary("load")}\n\nExample: ./redoubt load --since 15m --by query");
        Array.ForEach([.. options.All, name, dir], command.Add);
        command.SetAction(async (parsed, cancellation) =>
        {
            var arguments = options.Read(parsed);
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
            await LoadOutput.PrintAsync(arguments, query, cluster, asked => LocalLoad.ReadAsync(paths, asked, cancellation));
            return 0;
        });
        return command;
    }
}

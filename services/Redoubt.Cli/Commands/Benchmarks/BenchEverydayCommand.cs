using System.CommandLine;
using Redoubt.Tools.Bench.Everyday;

namespace Redoubt.Cli.Commands.Benchmarks;

/// <summary><c>./redoubt bench everyday</c>.</summary>
internal static class BenchEverydayCommand
{
    public static Command Create()
    {
        var rounds = BenchCommand.Rounds(5);
        var part = new Option<string[]>("--part") { Description = "Run one kind of work, or several if repeated.", HelpName = "work" };
        part.AcceptOnlyFromAmong([.. Chore.All.Select(chore => chore.Name)]);
        return BenchCommand.Make(
            "everyday", "Time ordinary work, against stock with as many copies.", "everyday --copies 3", [part, rounds],
            (options, parsed, cancellation) => new EverydayBench(options, cancellation).RunAsync(
                Chore.All.Where(chore => parsed.GetValue(part) is not [_, ..] named || named.Contains(chore.Name)),
                parsed.GetValue(rounds)));
    }
}

using System.CommandLine;
using Redoubt.Local;
using Redoubt.Tools.Bench.Disks;

namespace Redoubt.Cli.Commands.Benchmarks;

/// <summary><c>--buffers-percent</c>.</summary>
internal sealed class MemoryOption
{
    public Option<NumbersOption.Numbers> Option { get; } = NumbersOption.Create(
        "--buffers-percent",
        $"Share of each server's {MemoryBudget.TotalMiB} MiB that is shared_buffers: Redoubt's, then stock's. One number sets both.",
        MemoryBudget.MostPercent, MemoryBudget.UsualPercent, MemoryBudget.UsualPercent);

    /// <exception cref="CliException">It has more than two numbers.</exception>
    public MemoryBudget Read(ParseResult parsed) => parsed.GetValue(Option)!.Values switch
    {
        [var both] => new MemoryBudget(both, both),
        [var redoubt, var stock] => new MemoryBudget(redoubt, stock),
        _ => throw new CliException($"{Option.Name} takes one share for both sides, or two, such as 75,25.", CliException.WrongUsage),
    };
}

using System.CommandLine;
using Redoubt.CommandLine;

namespace Redoubt.Tools.Bench;

/// <summary>One round of a benchmark: the options of its sides, the parsed command line, and the report that gets its rows.</summary>
internal sealed record BenchRun(BenchOptions Options, ParseResult Arguments, BenchReport Report, CancellationToken Cancellation)
{
    /// <summary>Which repetition of the benchmark this is, from 0.</summary>
    public int Round { get; init; }

    /// <summary>The parts that <c>--part</c> names, or all.</summary>
    public string[] Parts { get; init; } = [];

    public T Value<T>(BenchOption<T> option) => option.ValueIn(Arguments);

    public bool IsGiven(BenchOption option) => Arguments.IsGiven(option.In(Arguments));

    /// <summary>Warns of each of these options that the user wrote. The text completes "--option has no effect".</summary>
    public void WarnNoEffect(string when, params BenchOption[] options) =>
        Arguments.WarnNoEffect(when, [.. options.Select(option => option.In(Arguments))]);

    /// <summary>The same round, with one more of PostgreSQL's settings on both sides.</summary>
    public BenchRun With(string setting, string value) => this with { Options = Options.With(setting, value) };

    /// <summary>Measures one side after the other. The baseline goes first in every other round, and in the first.</summary>
    public async Task<(TOurs Ours, TTheirs Theirs)> InTurnAsync<TOurs, TTheirs>(Func<Task<TOurs>> ours, Func<Task<TTheirs>> theirs)
    {
        if (Round % 2 == 1)
        {
            return (await ours(), await theirs());
        }

        var first = await theirs();
        return (await ours(), first);
    }
}

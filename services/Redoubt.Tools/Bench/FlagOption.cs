using System.CommandLine;

namespace Redoubt.Tools.Bench;

/// <summary>An option without a value.</summary>
internal sealed record FlagOption(string Name, string Description) : BenchOption<bool>(Name, Description, [])
{
    public override Option Create() => new Option<bool>(Name) { Description = Description };

    public override bool ValueIn(ParseResult parsed) => parsed.GetValue((Option<bool>)In(parsed));
}

using System.CommandLine;

namespace Redoubt.Tools.Bench;

/// <summary>Declares an option of a benchmark. It has no state, so a static field can serve every command tree.</summary>
/// <remarks><c>Parts</c> are the values of <c>--part</c> that use it; empty: all. Given without any of them, it gets a warning.</remarks>
internal abstract record BenchOption(string Name, string Description, string[] Parts)
{
    public abstract Option Create();

    /// <summary>Finds the option that <see cref="Create"/> has made for the parsed command.</summary>
    public Option In(ParseResult parsed) => parsed.CommandResult.Command.Options.Single(option => option.Name == Name);
}

/// <summary>An option whose value is a <typeparamref name="T"/>.</summary>
internal abstract record BenchOption<T>(string Name, string Description, string[] Parts) : BenchOption(Name, Description, Parts)
{
    public abstract T ValueIn(ParseResult parsed);
}

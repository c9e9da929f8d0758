using System.CommandLine;

namespace Redoubt.Kubectl.CommandLine;

/// <summary>A subcommand of a verb, such as <c>create</c>. Its syntax and its example are what follows its name.</summary>
internal sealed record VerbAction(string Name, string Syntax, string Example, IReadOnlyList<Option> Options, string Details = "")
{
    /// <summary>The default of <c>--timeout</c>; null: the verb's.</summary>
    public TimeSpan? Timeout { get; init; }
}

using System.CommandLine;

namespace Redoubt.CommandLine;

/// <summary>Options that belong together, and how a parsed line becomes their values.</summary>
internal sealed record OptionSet<T>(IReadOnlyList<Option> All, Func<ParseResult, T> Read);

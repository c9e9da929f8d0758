namespace Redoubt.History.Servers;

/// <summary>The two output streams of a command.</summary>
/// <param name="Output">Standard output: the result and nothing else.</param>
/// <param name="Notes">Standard error: progress, warnings and conflicts.</param>
internal sealed record Terminal(Stream Output, TextWriter Notes);

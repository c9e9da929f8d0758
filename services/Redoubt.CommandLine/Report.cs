namespace Redoubt.CommandLine;

/// <summary>The result of a verb: a document for <c>-o json</c>, and lines for people.</summary>
internal sealed record Report(object Document, params string[] Lines)
{
    /// <summary>Ends the verb after the result is shown; null: the verb has succeeded.</summary>
    public CliException? Failure { get; init; }
}

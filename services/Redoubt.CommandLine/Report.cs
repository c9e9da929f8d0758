namespace Redoubt.CommandLine;

/// <summary>The result of a verb: a document for <c>-o json</c>, and lines for people.</summary>
internal sealed record Report(object Document, params string[] Lines)
{
    /// <summary>Thrown after the result is printed; null if the verb has succeeded.</summary>
    public CliException? Failure { get; init; }
}

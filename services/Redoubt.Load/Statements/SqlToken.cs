namespace Redoubt.Load.Statements;

/// <summary>A token of a statement.</summary>
/// <param name="Text">As it was written; <see cref="Literal"/> for every literal.</param>
/// <param name="IsSpaced">White space or a comment comes before it.</param>
internal readonly record struct SqlToken(string Text, bool IsSpaced)
{
    public const string Literal = "?";

    /// <summary>Stands for what was left out.</summary>
    public const string Omitted = "...";

    public bool IsValue => Text is Literal or ['$', >= '0' and <= '9', ..];

    public bool Is(string word) => Text.Equals(word, StringComparison.OrdinalIgnoreCase);
}

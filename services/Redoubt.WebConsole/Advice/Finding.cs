namespace Redoubt.WebConsole.Advice;

/// <summary>One thing that the overview says.</summary>
/// <param name="Advice">What to do; null: nothing.</param>
/// <param name="Command">The name of one of the <see cref="CommandTemplates"/> that does it.</param>
/// <param name="Subject">What that has for <c>{subject}</c>.</param>
internal sealed record Finding(Severity Severity, string Sentence, string? Advice = null, string? Command = null, string? Subject = null)
{
    /// <summary>A statement that does it.</summary>
    public string? Sql { get; init; }
}

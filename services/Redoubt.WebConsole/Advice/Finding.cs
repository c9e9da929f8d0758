namespace Redoubt.WebConsole.Advice;

/// <summary>One message on the overview page, with advice.</summary>
/// <param name="Advice">What to do; null: nothing.</param>
/// <param name="Command">The name of the <see cref="CommandTemplates"/> entry that carries out the advice.</param>
internal sealed record Finding(Severity Severity, string Sentence, string? Advice = null, string? Command = null, string? Subject = null)
{
    public string? Sql { get; init; }
}

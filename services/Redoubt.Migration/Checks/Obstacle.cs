namespace Redoubt.Migration.Checks;

/// <summary>Something that stands in the way of an import or export, or that the user must know before it.</summary>
/// <param name="Severity">What it prevents.</param>
/// <param name="Code">Its kind, for scripts, such as <c>wal-level</c>.</param>
/// <param name="Database">Null when it concerns a whole server.</param>
/// <param name="Problem">One sentence.</param>
/// <param name="Fix">One sentence, with the SQL where there is some.</param>
public sealed record Obstacle(Severity Severity, string Code, string? Database, string Problem, string Fix)
{
    /// <summary>The problem with its database, in which the fix's SQL must run, and with what it prevents.</summary>
    public string Sentence => (Severity == Severity.ReverseBlocker ? "For reverse replication: " : "")
        + (Database is null ? "" : $"Database \"{Database}\": ") + Problem;
}

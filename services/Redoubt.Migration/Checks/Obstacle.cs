using Redoubt.Control.Values;
using Redoubt.Migration.Servers;

namespace Redoubt.Migration.Checks;

/// <summary>Something that stands in the way of an import or export, or that the user must know before it.</summary>
/// <param name="Code">Its kind, for scripts, such as <c>wal-level</c>.</param>
/// <param name="Database">Null when it concerns a whole server.</param>
/// <param name="Fix">One sentence, with the SQL where there is some.</param>
public sealed record Obstacle(Severity Severity, string Code, string? Database, string Problem, string Fix)
{
    /// <summary>What the user can leave out to be rid of it, such as <c>view public.buyers</c>; null: nothing.</summary>
    public string? Subject { get; init; }

    /// <summary>The <see cref="Subject"/> as <c>--skip</c> takes it.</summary>
    public string? Skip => Subject is null ? null : Skips.NameOf(Database, Subject);

    /// <summary>Whether it is one of <see cref="Consents"/>, which still hold after the cutover.</summary>
    public bool IsConsent { get; init; }

    /// <summary>The fix, and how to do without the subject.</summary>
    public string Advice => Skip is null ? Fix : $"{Fix} To {(IsConsent ? "go on" : "leave it out")}: --skip {UserText.ShellWord(Skip)}";

    /// <summary>The problem with its database, in which the fix's SQL must run, and with what it prevents.</summary>
    public string Sentence => (Severity == Severity.ReverseBlocker ? "For reverse replication: " : "")
        + (Database is null ? "" : $"Database \"{Database}\": ") + Problem;

    /// <summary>An obstacle for an object that fails because of its rows, which no rehearsal shows.</summary>
    internal static Obstacle Of(string database, string subject, string what) =>
        new(Severity.Blocker, "rows", database, $"The {subject} {what}.", "Correct that on the source.") { Subject = subject };
}

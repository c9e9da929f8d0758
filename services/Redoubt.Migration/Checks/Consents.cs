using System.Text.RegularExpressions;
using Redoubt.Migration.Servers;

namespace Redoubt.Migration.Checks;

/// <summary>The obstacles about values or rights that may be wrong after the move. Their <c>--skip</c> leaves no object out.</summary>
internal static partial class Consents
{
    public const string LateWrites = "late writes", Passwords = "passwords", StoredText = "stored text";
    public const string ColumnOrderOf = "column order of ", DefaultOf = "default of ", Database = "database ";

    /// <summary>An obstacle until the user names its subject, and a warning from then on.</summary>
    public static Obstacle Ask(Skips skips, string subject, string code, string? database, string problem, string fix) =>
        skips.Has(database, subject)
            ? new(Severity.Warning, code, database, problem, fix) { IsConsent = true }
            : new(Severity.Blocker, code, database, problem, fix) { IsConsent = true, Subject = subject };

    /// <summary>Whether a name that the user has given is one of these.</summary>
    [GeneratedRegex($"(?:^|:)(?:(?:{LateWrites}|{Passwords}|{StoredText})$|{ColumnOrderOf}|{DefaultOf}|{Database})")]
    public static partial Regex Name();
}

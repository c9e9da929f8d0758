using System.Text.RegularExpressions;
using Redoubt.Migration.Servers;

namespace Redoubt.Migration.Checks;

/// <summary>
/// Obstacles that the user can accept: values or rights may be wrong after the move. Their <c>--skip</c> omits no object.
/// </summary>
internal static partial class Consents
{
    public const string LateWrites = "late writes", Passwords = "passwords", StoredText = "stored text";
    public const string ColumnOrderOf = "column order of ", DefaultOf = "default of ", Database = "database ";

    /// <summary>Returns a blocker until the user skips its subject, and a warning from then on.</summary>
    public static Obstacle Ask(Skips skips, string subject, string code, string? database, string problem, string fix) =>
        skips.Has(database, subject)
            ? new(Severity.Warning, code, database, problem, fix) { IsConsent = true }
            : new(Severity.Blocker, code, database, problem, fix) { IsConsent = true, Subject = subject };

    /// <summary>Matches the <c>--skip</c> names that are consents.</summary>
    [GeneratedRegex($"(?:^|:)(?:(?:{LateWrites}|{Passwords}|{StoredText})$|{ColumnOrderOf}|{DefaultOf}|{Database})")]
    public static partial Regex Name();
}

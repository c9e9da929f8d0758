namespace Redoubt.Control.Imports;

/// <summary>The values of <see cref="ImportReport.Phase"/>.</summary>
public static class ImportPhases
{
    /// <summary>The check for obstacles is running. Nothing has been changed.</summary>
    public const string Checking = "Checking";

    /// <summary>The answer to <see cref="ImportGoal.Check"/> when nothing blocks; there may be warnings.</summary>
    public const string Checked = "Checked";

    /// <summary>The check found an obstacle, or could not log in; see <see cref="ImportReport.Refusal"/>. Nothing is changed.</summary>
    public const string Refused = "Refused";

    /// <summary>Roles, schema and rows are being copied. From here on the import is under way.</summary>
    public const string Copying = "Copying";

    /// <summary>Indexes and constraints are being built.</summary>
    public const string Indexing = "Indexing";

    /// <summary>The target applies the source's changes. A refused cutover returns here.</summary>
    public const string Following = "Following";

    public const string CuttingOver = "CuttingOver";

    /// <summary>The target takes writes, and the old server follows it.</summary>
    public const string Reversing = "Reversing";

    /// <summary>The target takes writes, and the import has left none of its own objects on the source.</summary>
    public const string Complete = "Complete";

    /// <summary>After <see cref="ImportGoal.Rollback"/>: the old server takes writes again.</summary>
    public const string RolledBack = "RolledBack";

    /// <summary>It cannot go on by itself; <see cref="ImportReport.Problem"/> says why, and whether a new request resumes it.</summary>
    public const string Failed = "Failed";

    public const string Cancelling = "Cancelling";

    /// <summary>The import is cancelled, and has left none of its own objects on the source.</summary>
    public const string Cancelled = "Cancelled";
}

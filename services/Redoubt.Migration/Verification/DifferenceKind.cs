namespace Redoubt.Migration.Verification;

/// <summary>How the target differs from the source.</summary>
public enum DifferenceKind
{
    /// <summary>The target lacks the row, or some of its duplicates.</summary>
    Missing,

    /// <summary>The source lacks the row, or some of its duplicates.</summary>
    Extra,

    /// <summary>Both have the key, with different values.</summary>
    Changed,

    /// <summary>The row changes all the time, and the target never showed one of its versions.</summary>
    Unsettled,

    /// <summary>The table has another number of rows, and they change too fast to be named.</summary>
    RowCount,

    /// <summary>One side lacks the table, or has other columns.</summary>
    Table,
}

namespace Redoubt.Streaming.Events;

/// <summary>Where a column's text is in a message or a row.</summary>
internal readonly record struct Field(int Offset, int Length)
{
    public static Field Null => new(0, -1);

    /// <summary>A TOAST value that an update has left alone, and that the WAL therefore lacks.</summary>
    public static Field Unchanged => new(0, -2);

    public bool IsNull => Length == Null.Length;

    public bool IsUnchanged => Length == Unchanged.Length;
}

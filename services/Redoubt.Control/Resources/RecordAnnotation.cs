namespace Redoubt.Control.Resources;

/// <summary>The annotation in which the operator records the data that an object stands for. Backups keep it, unlike the status.</summary>
internal static class RecordAnnotation
{
    public const string Key = "redoubt.dev/record";

    /// <summary>The value by which an object without data says that it does not come from a backup.</summary>
    public const string New = "new";

    /// <summary>The annotations of such an object.</summary>
    public static Dictionary<string, string> OfNewObject() => new() { [Key] = New };
}

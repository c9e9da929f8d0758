namespace Redoubt.Archive.Stores;

/// <summary>An object as a listing shows it.</summary>
/// <param name="Name">Relative to the store's URL.</param>
/// <param name="Length">Bytes.</param>
/// <param name="Written">When.</param>
public readonly record struct StoredObject(string Name, long Length, DateTimeOffset Written)
{
    /// <summary>True when it is in a storage class that cannot be read at once, such as GLACIER or DEEP_ARCHIVE.</summary>
    public bool IsCold { get; init; }
}

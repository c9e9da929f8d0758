namespace Redoubt.Compute.Access;

/// <summary>The result of the last attempt to apply the declared roles, databases and extensions.</summary>
/// <param name="ReadAt">A time before the declarations were read.</param>
/// <param name="Missing">One sentence for each declaration that failed, or whose object was dropped by SQL.</param>
public sealed record DeclarationResult(DateTimeOffset ReadAt, IReadOnlyList<string> Missing);

namespace Redoubt.Compute.Access;

/// <summary>How the last application of the declared roles, databases and extensions has ended.</summary>
/// <param name="ReadAt">A time before they were read.</param>
/// <param name="Missing">A sentence for each that has failed, or whose object SQL has dropped.</param>
public sealed record DeclarationResult(DateTimeOffset ReadAt, IReadOnlyList<string> Missing);

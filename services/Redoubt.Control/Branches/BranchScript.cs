namespace Redoubt.Control.Branches;

/// <summary>SQL that runs once in a branch before any client gets in, such as for masking.</summary>
/// <param name="Id">The volume of the branch that it was given to.</param>
/// <param name="Database">Where it runs.</param>
/// <param name="Sql">Its text.</param>
public sealed record BranchScript(string Id, string Database, string Sql);

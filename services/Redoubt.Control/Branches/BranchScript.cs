namespace Redoubt.Control.Branches;

/// <summary>SQL that runs once in a branch before any client gets in, such as for masking.</summary>
/// <param name="Id">The volume of the branch that it was given to.</param>
public sealed record BranchScript(string Id, string Database, string Sql);

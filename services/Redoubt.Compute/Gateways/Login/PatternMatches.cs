namespace Redoubt.Compute.Gateways.Login;

/// <summary>What the regular expressions of pg_hba.conf match, as PostgreSQL has evaluated them.</summary>
/// <param name="Databases">Names by expression.</param>
internal sealed record PatternMatches(IReadOnlySet<(string Pattern, string Role)> Roles, ILookup<string, string> Databases);

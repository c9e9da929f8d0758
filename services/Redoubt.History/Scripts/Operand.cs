namespace Redoubt.History.Scripts;

/// <summary>An expression that needs no parentheses.</summary>
/// <param name="Type">Its type as SQL, without a modifier; null if that is not known.</param>
internal readonly record struct Operand(string Sql, string? Type);

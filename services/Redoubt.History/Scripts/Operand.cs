namespace Redoubt.History.Scripts;

/// <summary>A SQL expression that needs no parentheses, with its type.</summary>
/// <param name="Type">Its type as SQL, without a modifier; null if that is not known.</param>
internal readonly record struct Operand(string Sql, string? Type);

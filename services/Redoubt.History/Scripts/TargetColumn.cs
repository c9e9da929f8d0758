using Redoubt.History.Rows;

namespace Redoubt.History.Scripts;

/// <summary>A column that a script writes or compares.</summary>
/// <param name="BaseType">Its type without domains and modifier. A cast to those would cut a value that an assignment refuses.</param>
/// <param name="HasOwnCast">A function casts text to the type, which need not do what the type's input function does.</param>
/// <param name="Collation">As SQL; null for the default or none.</param>
internal sealed record TargetColumn(Column Column, string BaseType, bool IsDomain, bool HasOwnCast, string? Collation)
{
    public bool IsGenerated => Column.Generated != 0;

    public Operand In(string alias) => new($"{alias}.{Column.Sql}{(IsDomain ? $"::{BaseType}" : "")}", BaseType);

    /// <summary>The value that an expression of type text stands for.</summary>
    public Operand From(string text) => new(BaseType == "text" ? text : $"{text}{(HasOwnCast ? "::bpchar" : "")}::{BaseType}", BaseType);
}

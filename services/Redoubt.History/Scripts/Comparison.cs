using Npgsql;

namespace Redoubt.History.Scripts;

/// <summary>The operator of an index or a foreign key. A bare <c>=</c> could resolve to another one, as it does for citext.</summary>
/// <param name="Operator">As SQL.</param>
/// <param name="Left">The type of its left operand; null for a polymorphic one.</param>
/// <param name="Right">The same for its right operand.</param>
internal sealed record Comparison(string Operator, string? Left, string? Right)
{
    /// <summary>Selects the three members for the <c>pg_operator</c> row <c>o</c>.</summary>
    public const string Columns = """
        CASE o.oprnamespace WHEN 11 THEN o.oprname::text ELSE format('OPERATOR(%s.%s)', o.oprnamespace::regnamespace, o.oprname) END,
        (SELECT format_type(oid, -1) FROM pg_type WHERE oid = o.oprleft AND typtype <> 'p'),
        (SELECT format_type(oid, -1) FROM pg_type WHERE oid = o.oprright AND typtype <> 'p')
        """;

    public static Comparison Read(NpgsqlDataReader row, int first) => new(row.GetString(first), row.Text(first + 1), row.Text(first + 2));

    /// <summary>The condition; <paramref name="collation"/> is SQL, or null for that of the operands.</summary>
    public string Of(Operand left, Operand right, string? collation) =>
        $"{Cast(left, Left)} {Operator} {Cast(right, Right)}{(collation is null ? "" : $" COLLATE {collation}")}";

    private static string Cast(Operand operand, string? type) =>
        type is null || type == operand.Type ? operand.Sql : $"{operand.Sql}::{type}";
}

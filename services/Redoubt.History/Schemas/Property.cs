using Npgsql;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Schemas;

/// <summary>A property of an object that <c>ALTER</c> can change, such as a default or a grant.</summary>
/// <param name="Subject">The object, by name.</param>
/// <param name="Value">Equal in two states if neither has to change.</param>
/// <param name="Set">The SQL that sets it; null if it follows from another property.</param>
/// <param name="Unset">The SQL that removes it; null if setting another value does so.</param>
internal sealed record Property(string Subject, string Value, string? Set, string? Unset)
{
    public static Task<List<Property>> ReadAsync(NpgsqlConnection session, string query, CancellationToken cancellation) =>
        session.RowsAsync(query, row => new Property(row.GetString(0), row.GetString(1), row.Text(2), row.Text(3)), cancellation, 0);

    public static IEnumerable<Property> Beyond(List<Property> these, List<Property> others) =>
        these.ExceptBy(others.Select(other => (other.Subject, other.Value)), one => (one.Subject, one.Value));
}

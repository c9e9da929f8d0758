using Npgsql;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Schemas;

/// <summary>Something that one state says about an object and that <c>ALTER</c> can change, such as a default or a grant.</summary>
/// <param name="Subject">The object, by name.</param>
/// <param name="Value">Equal in two states if neither has to change.</param>
/// <param name="Set">Gives it to a state that lacks it; null if that follows from another.</param>
/// <param name="Unset">Takes it away; null if setting another value does so.</param>
internal sealed record Property(string Subject, string Value, string? Set, string? Unset)
{
    /// <summary>Runs one of <see cref="PropertyQueries"/>.</summary>
    public static Task<List<Property>> ReadAsync(NpgsqlConnection session, string query, CancellationToken cancellation) =>
        session.RowsAsync(
            query,
            row => new Property(
                row.GetString(0), row.GetString(1), row.IsDBNull(2) ? null : row.GetString(2), row.IsDBNull(3) ? null : row.GetString(3)),
            cancellation,
            0);

    /// <summary>Those of <paramref name="these"/> that <paramref name="others"/> lack.</summary>
    public static IEnumerable<Property> Beyond(List<Property> these, List<Property> others) =>
        these.ExceptBy(others.Select(other => (other.Subject, other.Value)), one => (one.Subject, one.Value));
}

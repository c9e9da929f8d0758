using System.Text;
using Npgsql;
using Redoubt.Migration.Servers;

namespace Redoubt.Migration.Verification;

/// <summary>
/// A hash of each object of one database. Two digests of the same database tell which objects have changed in between. Digests of
/// different servers cannot be compared: they cover OIDs, so that a table that was dropped and made again counts as changed.
/// </summary>
public sealed class SchemaDigest
{
    private const int HashLength = 16;

    private readonly Dictionary<string, string> _hashes;

    private SchemaDigest(IEnumerable<string> lines) =>
        _hashes = lines.ToDictionary(line => line[(HashLength + 1)..], line => line[..HashLength]);

    /// <summary>Reads the catalogs in one statement, which locks no table and writes nothing.</summary>
    /// <param name="connection">From <see cref="Server.OpenAsync"/>. It may be in a transaction with an imported snapshot.</param>
    /// <param name="cancellation">Ends the statement.</param>
    public static async Task<SchemaDigest> ReadAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        new(await connection.TextsAsync(DigestQuery.Text, cancellation));

    /// <summary>Reads what <see cref="ToString"/> wrote.</summary>
    public static SchemaDigest Parse(string text) => new(text.Split('\n', StringSplitOptions.RemoveEmptyEntries));

    /// <summary>Phrases such as <c>table public.orders was changed</c>, sorted; empty when the schema is the same.</summary>
    public IReadOnlyList<string> ChangesSince(SchemaDigest earlier) =>
    [
        .. _hashes.Keys.Union(earlier._hashes.Keys).Order(StringComparer.Ordinal)
            .Where(name => _hashes.GetValueOrDefault(name) != earlier._hashes.GetValueOrDefault(name))
            .Select(name => !_hashes.ContainsKey(name) ? $"{name} was dropped"
                : earlier._hashes.ContainsKey(name) ? $"{name} was changed" : $"{name} was created"),
    ];

    /// <summary>One line for each object, about 50 bytes long.</summary>
    public override string ToString() =>
        _hashes.Aggregate(new StringBuilder(), (text, one) => text.Append(one.Value).Append(' ').Append(one.Key).Append('\n')).ToString();
}

using Npgsql;
using Redoubt.Postgres.Catalogs;

namespace Redoubt.Migration.Verification;

/// <summary>The released front of <see cref="CatalogDigest"/>.</summary>
[Obsolete("Kept for callers of release 0.3.0. Redoubt uses CatalogDigest.")]
public sealed class SchemaDigest
{
    private readonly CatalogDigest _digest;

    private SchemaDigest(CatalogDigest digest) => _digest = digest;

    public static async Task<SchemaDigest> ReadAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        new(await CatalogDigest.ReadAsync(connection, cancellation));

    public static Task<string?> VersionAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        CatalogDigest.VersionAsync(connection, cancellation);

    public static SchemaDigest Parse(string text) => new(CatalogDigest.Parse(text));

    public IReadOnlyList<string> ChangesSince(SchemaDigest earlier) => _digest.ChangesSince(earlier._digest);

    public override string ToString() => _digest.ToString();
}

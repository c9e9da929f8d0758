using Npgsql;
using Redoubt.Control.Upgrades;
using static Redoubt.Cluster.Tests.Upgrades.ClusterToUpgrade;

namespace Redoubt.Cluster.Tests.Upgrades;

/// <summary>PostgreSQL 18 folds and stems some words differently. After a stock upgrade, these indexes would miss rows.</summary>
public sealed class UpgradedTextTests
{
    private const string Places = """
        CREATE EXTENSION pg_trgm;
        CREATE TABLE places (name text, words tsvector);
        INSERT INTO places VALUES ('ISPARTA'), ('ΟΔΟΣ');
        CREATE FUNCTION words_of(text) RETURNS text IMMUTABLE LANGUAGE sql AS $$SELECT to_tsvector('simple', $1)::text$$;
        CREATE INDEX by_trigram ON places USING gin (name gin_trgm_ops);
        CREATE INDEX by_word ON places USING gin (to_tsvector('simple', name));
        CREATE INDEX by_wrapper ON places (words_of(name));
        CREATE INDEX untouched ON places (name);
        """;

    /// <summary>Unicode 16 gives U+A7CB the lower case U+0264. The ltree index hashes letters differently in 18.</summary>
    private const string Letters = """
        CREATE EXTENSION ltree;
        CREATE TABLE letters (s text, icu text COLLATE "en-US-x-icu");
        CREATE UNIQUE INDEX one_each ON letters (lower(s COLLATE pg_c_utf8));
        CREATE INDEX by_library ON letters (icu);
        INSERT INTO letters VALUES (U&'\A7CB'), (U&'\0264');
        CREATE TABLE paths AS SELECT text2ltree('ÄÖ.n' || i) AS path FROM generate_series(1, 2000) i;
        CREATE INDEX by_path ON paths USING gist (path);
        UPDATE pg_collation SET collversion = '1.0' WHERE collname = 'en-US-x-icu';
        """;

    /// <summary>The stem of "added" is "ad" in 17 and "add" in 18, in every locale.</summary>
    private const string Notes = """
        CREATE TABLE notes (note text, stems tsvector GENERATED ALWAYS AS (to_tsvector('english', note)) STORED,
          plain tsvector GENERATED ALWAYS AS (to_tsvector('simple', note)) STORED);
        INSERT INTO notes VALUES ('added');
        CREATE INDEX by_stem ON notes USING gin (to_tsvector('english', note));
        """;

    private static readonly string[] Searches =
    [
        "SELECT count(*) FROM places a, LATERAL (SELECT FROM places WHERE name LIKE '%' || a.name || '%' OFFSET 0) b",
        "SELECT count(*) FROM places a, LATERAL (SELECT FROM places WHERE to_tsvector('simple', name) @@ plainto_tsquery('simple', a.name)"
            + " OFFSET 0) b",
        "SELECT count(*) FROM places a, LATERAL (SELECT FROM places WHERE words_of(name) = words_of(a.name) OFFSET 0) b",
    ];

    private static readonly string[] Databases = ["tr", "en"];

    [Fact]
    public async Task Indexes_that_the_new_version_would_misread_are_named_and_rebuilt_and_a_duplicate_fails_the_upgrade()
    {
        await using var cluster = await StartAsync();
        foreach (string name in Databases)
        {
            await cluster.SqlAsync("postgres", $"CREATE DATABASE {name} TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE '{name}'");
            await cluster.SqlAsync(name, Places);
        }

        await cluster.SqlAsync("postgres", Places, Letters, Notes);
        var refused = await cluster.TryUpgradeAsync("--force");
        Assert.Contains("one_each", refused.Failure, StringComparison.Ordinal);
        Assert.Contains("unicode_dependent_rels.txt", refused.Output, StringComparison.Ordinal);
        Assert.Equal("17", await cluster.SqlAsync("postgres", "SELECT left(current_setting('server_version'), 2)"));

        await cluster.SqlAsync("postgres", @"DELETE FROM letters WHERE s = U&'\0264'", "ALTER DATABASE en ALLOW_CONNECTIONS false");
        var result = await cluster.UpgradeAsync("--force");
        string rebuilt = Findings(result, UpgradeFindingKinds.Reindex), stored = Findings(result, UpgradeFindingKinds.StoredText);
        foreach (string index in (string[])["by_trigram", "by_word", "by_wrapper"])
        {
            Assert.Contains($"public.{index} in database 'tr'", rebuilt, StringComparison.Ordinal);
            Assert.DoesNotContain($"public.{index} in database 'postgres'", rebuilt, StringComparison.Ordinal);
        }

        Assert.All(["one_each", "by_library", "by_path"], index => Assert.Contains(index, rebuilt, StringComparison.Ordinal));
        Assert.DoesNotContain("untouched", rebuilt, StringComparison.Ordinal);
        Assert.Contains("column public.places.words in database 'tr'", stored, StringComparison.Ordinal);
        var inLibc = stored.Split(": ")[1].TrimEnd('.').Split(", ").Where(name => name.EndsWith("'postgres'", StringComparison.Ordinal));
        Assert.Equal(["column public.notes.stems in database 'postgres'", "column public.places.words in database 'postgres'"], inLibc);
        const string Stems =
            "SET enable_seqscan = off; SELECT count(*) FROM notes WHERE to_tsvector('english', note) @@ to_tsquery('english', 'added')";
        Assert.Equal("1", await cluster.SqlAsync("postgres", Stems));

        await cluster.SqlAsync("postgres", "ALTER DATABASE en ALLOW_CONNECTIONS true");
        foreach (var (database, search) in Databases.Append("postgres").SelectMany(name => Searches.Select(search => (name, search))))
        {
            Assert.Equal("2", await cluster.SqlAsync(database, $"SET enable_indexscan = off; SET enable_bitmapscan = off; {search}"));
            Assert.Equal("2", await cluster.SqlAsync(database, $"SET enable_seqscan = off; {search}"));
        }

        const string Paths = "SET enable_seqscan = off; SELECT count(*) FROM paths WHERE path ~ 'ÄÖ.*'";
        Assert.Equal("2000", await cluster.SqlAsync("postgres", Paths));
        var duplicate = await Assert.ThrowsAsync<PostgresException>(
            () => cluster.SqlAsync("postgres", @"INSERT INTO letters VALUES (U&'\0264')"));
        Assert.Equal("one_each", duplicate.ConstraintName);
        const string Stale = "SELECT count(*) FROM pg_collation WHERE collname = 'en-US-x-icu' AND collversion = '1.0'";
        Assert.Equal("0", await cluster.SqlAsync("postgres", Stale));
    }
}

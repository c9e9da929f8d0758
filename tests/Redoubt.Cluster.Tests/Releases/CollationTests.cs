using System.Text.Json;
using Redoubt.Control.Status;

namespace Redoubt.Cluster.Tests.Releases;

/// <summary>
/// PostgreSQL starts on other libraries than those that sorted its indexes. It sees that only in the versions that its catalog records,
/// so the test changes those.
/// </summary>
public sealed class CollationTests : IAsyncDisposable
{
    private const string Shop = "the \"shop\"";

    private const string Objects = """
        CREATE SCHEMA "select";
        CREATE COLLATION "select"."it's" (provider = icu, locale = 'de-u-co-phonebk', version = '0.1');
        CREATE COLLATION unchanged (provider = icu, locale = 'sv');
        CREATE TYPE span AS RANGE (subtype = text, collation = "select"."it's");
        CREATE TYPE pair AS (n int, name text);
        CREATE TABLE t (id int PRIMARY KEY, a text, c text COLLATE "C", j jsonb, s span, p pair[]);
        CREATE INDEX by_default ON t (a);
        CREATE INDEX U&"by\000Aline\005C ""x"" [red]" ON t (c COLLATE "select"."it's");
        CREATE INDEX by_imported ON t (c COLLATE "de-x-icu");
        CREATE INDEX by_pinned ON t (c COLLATE unicode);
        CREATE INDEX by_predicate ON t (id) WHERE a > 'm';
        CREATE INDEX by_row ON t (id) WHERE (id, a) > (1, 'm');
        CREATE INDEX by_expression ON t ((a < 'm'));
        CREATE INDEX by_jsonb ON t (j);
        CREATE INDEX by_range ON t USING gist (s);
        CREATE INDEX by_composite ON t (p);
        CREATE TABLE parts (a text PRIMARY KEY) PARTITION BY HASH (a);
        CREATE TABLE part PARTITION OF parts FOR VALUES WITH (MODULUS 1, REMAINDER 0);
        CREATE INDEX not_c ON t (c) INCLUDE (a, j);
        CREATE INDEX not_gin ON t USING gin (j);
        CREATE INDEX not_changed ON t (a COLLATE unchanged);
        """;

    private const string Outdated = "TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'de' COLLATION_VERSION '0.3'";
    private const string AgeImported = "UPDATE pg_collation SET collversion = '0.2' WHERE collprovider = 'i' AND oid < 16384";

    private readonly CommandClusters _clusters = new();

    public ValueTask DisposeAsync() => _clusters.DisposeAsync();

    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    public async Task Status_names_the_indexes_to_rebuild_until_its_commands_have_run(int version)
    {
        await _clusters.UpSourceAsync("", version);
        await SqlAsync($"CREATE DATABASE \"the \"\"shop\"\"\" {Outdated}");
        await SqlAsync(Objects, Shop);
        await SqlAsync(AgeImported, Shop);
        await SqlAsync(AgeImported, "template1");
        await SqlAsync("CREATE TABLE t (a text COLLATE unicode); " + AgeImported);
        await SqlAsync($"DO $$ BEGIN FOR i IN 0..{CollationMismatch.MostIndexes} LOOP CREATE INDEX ON t (a); END LOOP; END $$");
        await Commands.DrillAsync(_clusters.Dir("source"), "wipe", "compute");

        // template1 uses none of its outdated collations.
        var found = await UntilAsync("postgres", Shop);
        Assert.Equal(CollationMismatch.MostIndexes + 1, found[0].IndexCount);
        Assert.Equal(["REINDEX DATABASE;", "ALTER COLLATION pg_catalog.unicode REFRESH VERSION;"], found[0].Commands);
        Assert.Equal(
            [
                "public.U&\"by\\000Aline\\005C \"\"x\"\" [red]\"", "public.by_composite", "public.by_default", "public.by_expression",
                "public.by_imported", "public.by_jsonb", "public.by_pinned", "public.by_predicate", "public.by_range", "public.by_row",
                "public.part_pkey",
            ],
            found[1].Indexes.Order(StringComparer.Ordinal));
        Assert.Equal(
            ["\"select\".\"it's\" 0.1", "default 0.3", "pg_catalog.\"de-x-icu\" 0.2", "pg_catalog.unicode 0.2"],
            found[1].Collations.Select(c => $"{c.Name} {c.Recorded}").Order(StringComparer.Ordinal));

        // A status lacks the report of a primary that answers late.
        string table = await StatusWithAsync("REINDEX");
        Assert.All(found.SelectMany(m => m.Commands), command => Assert.Contains($"  {command}\n", table, StringComparison.Ordinal));
        using var json = JsonDocument.Parse(await StatusWithAsync("REINDEX", "-o", "json"));
        var primary = json.RootElement.GetProperty("processes").EnumerateArray().Single(p => p.GetProperty("role").ValueEquals("primary"));
        Assert.Equal(found[1].Indexes, primary.GetProperty("collationMismatches")[1].GetProperty("indexes").Deserialize<string[]>());
        using var http = new HttpClient();
        string metrics = await http.GetStringAsync(primary.GetProperty("metrics").GetString());
        Assert.Contains("redoubt_collation_mismatch_databases 2\n", metrics, StringComparison.Ordinal);

        // The watch keeps no session in the databases that it returns to.
        await SqlAsync($"CREATE DATABASE gone {Outdated}");
        await UntilAsync("gone", "postgres", Shop);
        await SqlAsync("DROP DATABASE gone");

        await RepairAsync(found[0]);
        await UntilAsync(Shop);
        await RepairAsync(found[1]);
        await UntilAsync();
        Assert.DoesNotContain("REINDEX", await _clusters.OnAsync("source", "status"), StringComparison.Ordinal);
    }

    private Task<string?> SqlAsync(string sql, string database = "postgres") => _clusters.SqlAsync("source", sql, database);

    private async Task<string> StatusWithAsync(string word, params string[] options)
    {
        string output = "";
        await TestCluster.UntilAsync(
            async () => (output = await _clusters.OnAsync("source", ["status", .. options])).Contains(word, StringComparison.Ordinal),
            $"{word} in the status");
        return output;
    }

    private async Task RepairAsync(CollationMismatch mismatch)
    {
        foreach (string command in mismatch.Commands)
        {
            await SqlAsync(command, mismatch.Database);
        }
    }

    private async Task<List<CollationMismatch>> UntilAsync(params string[] databases)
    {
        List<CollationMismatch> found = [];
        await TestCluster.UntilAsync(
            async () =>
            {
                var primary = (await _clusters.StatusAsync("source")).Processes[0];
                found = [.. primary.CollationMismatches ?? []];
                return primary.State == ProcessStates.Ready && found.Select(m => m.Database).SequenceEqual(databases);
            },
            $"mismatches in [{string.Join(", ", databases)}]");
        return found;
    }
}

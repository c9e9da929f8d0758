using System.Text.Json;
using Redoubt.History.Recovery;
using Redoubt.History.Rows;

namespace Redoubt.History.Tests.Recovery;

/// <summary>Rows come back whole and with their bytes, or the recovery is refused.</summary>
public sealed class ExactRowsTests(StockServers servers)
{
    [Theory]
    [Full]
    [InlineData("EUC_JP")]
    [InlineData("SQL_ASCII")]
    public async Task Values_keep_their_bytes_and_the_check_sees_a_lost_declaration(string encoding)
    {
        const string Read = "SELECT concat(x::text, a::text[], d::text, (c[1]).ds[1]::text, convert_to(v, getdatabaseencoding())) FROM t";
        await using var mistake = await Mistake.MakeAsync(
            servers,
            """
            CREATE DOMAIN doc AS xml; CREATE TYPE bundle AS (p point, ds doc[]); CREATE TABLE t (x xml, a xml[], d doc, c bundle[], v text);
            INSERT INTO t SELECT x, ARRAY[[x, NULL]], x, ARRAY[('1,2', ARRAY[x::doc])::bundle, NULL], E'\xad\xf0'
              FROM CAST('<?xml version="1.0" encoding="UTF-8"?><a/>' AS xml) x; INSERT INTO t DEFAULT VALUES
            """,
            "DROP TABLE t", options: $"ENCODING '{encoding}' LOCALE 'C'");
        var expected = await mistake.Before.TextsAsync(Read);

        await mistake.RecoverAsync("t");
        Assert.Equal(expected, await mistake.Live.TextsAsync(Read));
        await mistake.RecoverAsync("t", replace: true);
        Assert.Equal(expected, await mistake.Live.TextsAsync(Read));

        await mistake.Live.RunAsync("UPDATE t SET c = c::text::bundle[]");
        await using var sessions = await Sessions.OpenAsync(mistake.Before, mistake.Live, default);
        var load = await RowLoad.ToNamesakeAsync(sessions, (await TableCatalog.ReadAsync(sessions.Past, default)).Values.Single(), default);
        Assert.False(await load!.IsEqualAsync(sessions, default));
    }

    [Fact]
    [Full]
    public async Task Value_that_arrives_changed_is_refused_and_a_recomputed_one_is_named()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers,
            """
            CREATE TYPE raw; CREATE FUNCTION raw_in(cstring) RETURNS raw STRICT IMMUTABLE LANGUAGE internal AS 'textin';
            CREATE FUNCTION raw_out(raw) RETURNS cstring STRICT IMMUTABLE LANGUAGE internal AS 'byteaout';
            CREATE TYPE raw (input = raw_in, output = raw_out, like = text); CREATE TABLE t AS SELECT 'a'::raw;
            CREATE FUNCTION f() RETURNS int IMMUTABLE RETURN 1; CREATE TABLE g (id int, n int GENERATED ALWAYS AS (f()) STORED);
            INSERT INTO g VALUES (1)
            """,
            "DROP TABLE t, g; CREATE OR REPLACE FUNCTION f() RETURNS int IMMUTABLE RETURN 2");

        await mistake.RefusedAsync("loaded into public.t differ", "t");

        Assert.Equal("null", await mistake.ReadAsync("SELECT to_regclass('t')"));
        Assert.Contains("computed again", Assert.Single((await mistake.RecoverAsync("g")).Notes), StringComparison.Ordinal);
    }

    [Fact]
    [Full]
    public async Task Table_whose_children_an_extension_manages_is_refused()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers,
            """
            CREATE EXTENSION citext; CREATE TABLE t (n int); CREATE TABLE chunk () INHERITS (t); CREATE TABLE known ();
            CREATE TABLE listed AS SELECT 'public'::name s, 'chunk'::name n, 'known'::regclass r; ALTER EXTENSION citext ADD TABLE listed
            """,
            "DROP TABLE t, known CASCADE");

        await mistake.RefusedAsync("citext kept rows of public.t in public.chunk", "t");
        Assert.Contains("listed public.known", Assert.Single((await mistake.RecoverAsync("known")).Notes), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Seq Scan", "t", true, false)]
    [InlineData("Seq Scan", "compressed", true, true)]
    [InlineData("Custom Scan", "t", true, true)]
    [InlineData("Custom Scan", "t", false, false)]
    public void Plan_tells_whether_rows_are_elsewhere(string scan, string relation, bool isHeap, bool expected)
    {
        using var plan = JsonDocument.Parse(
            $$"""{"Node Type": "Gather", "Plans": [{"Node Type": "{{scan}}", "Relation Name": "{{relation}}", "Schema": "s"}]}""");

        Assert.Equal(expected, ExtensionStorage.ReadsElsewhere(plan.RootElement, "s", "t", isHeap));
    }
}

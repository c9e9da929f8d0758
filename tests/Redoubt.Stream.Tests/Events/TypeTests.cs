using System.Text.Json;
using Redoubt.Local.Toolchain;

namespace Redoubt.Streaming.Tests.Events;

public sealed class TypeTests(EventServers servers)
{
    private static readonly StringComparer ByBytes = StringComparer.Ordinal;

    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    public async Task Every_value_is_the_same_in_a_snapshot_and_in_a_change_and_has_the_schema_that_the_manual_names(int major)
    {
        await using var database = await EventDatabase.CreateAsync(servers, major);
        await database.RunAsync(TypeCases.CreateTable());
        var (cases, rows) = (TypeCases.All, TypeCases.Rows);
        var snapshot = await database.SnapshotAsync("t");
        await database.RunAsync("delete from t");
        var changes = await database.ChangesAsync();

        // A short row may fill a gap in an earlier block.
        Assert.Equal(
            changes.Take(rows).Select(e => e.After.GetRawText()).Order(ByBytes),
            snapshot.Select(e => e.After.GetRawText()).Order(ByBytes));
        Assert.Equal(
            snapshot.Select(e => e.After.GetRawText()), changes.Skip(rows).Select(e => e.Payload.GetProperty("before").GetRawText()));
        Assert.Empty(
            from row in changes.Take(rows).Select(e => e.After).Index()
            from column in cases.Index()
            let expected = row.Index < column.Item.Values.Length ? column.Item.Values[row.Index].Json : "null"
            let actual = row.Item.GetProperty($"c{column.Index}").GetRawText()
            where actual != expected
            select $"{column.Item.Type} {column.Item.Literal(row.Index)}: {actual} is not {expected}");

        var schema = ConnectRules.Field(JsonElement.Parse(changes[0].Value).GetProperty("schema"), "after");
        Assert.All(cases.Index(), column =>
        {
            var field = ConnectRules.Field(schema, $"c{column.Index}");
            string name = field.TryGetProperty("name", out var logical) ? $"`{logical}`" : "";
            Assert.Equal([$"`{field.GetProperty("type")}`", name], ManualRow(column.Item.Documented)[1..3]);
        });
    }

    [Fact]
    public async Task Logical_types_have_their_parameters()
    {
        await using var database = await EventDatabase.CreateAsync(servers);
        await database.RunAsync(
            "create type mood as enum ('b', 'c'); alter type mood add value 'a' before 'b';"
            + "create table t (n numeric(7,-2), b bit(9), m mood, c money); insert into t default values");

        var row = ConnectRules.Field(JsonElement.Parse(Assert.Single(await database.ChangesAsync()).Value).GetProperty("schema"), "after");
        Assert.Equal(
            ["""{"scale":"-2","connect.decimal.precision":"7"}""", """{"length":"9"}""", """{"allowed":"a,b,c"}""", """{"scale":"2"}"""],
            row.GetProperty("fields").EnumerateArray().Select(field => field.GetProperty("parameters").GetRawText()));
    }

    [Fact]
    public async Task Dates_timestamps_and_intervals_of_the_whole_range_equal_the_arithmetic_of_PostgreSQL()
    {
        await using var database = await EventDatabase.CreateAsync(servers);
        database.Stream = database.Stream with { IncludeSchema = false };
        await database.RunAsync("""
            select setseed(0.40);
            create table t as
            select d, d - date '1970-01-01' as d_is, s, (extract(epoch from s) * 1000000)::bigint as s_is,
                   make_interval(months => m, days => n) + u * interval '1 microsecond' as i,
                   m * 2629800000000 + n * 86400000000 + u as i_is
            from (select date '1970-01-01' + random(-2440588, case g % 2 when 0 then 2145042905 else 50000 end) as d,
                         date '1970-01-01' + random(-2440588, 100000000 / (1 + g % 2 * 999))
                             + random(0, 86399999999) * interval '1 microsecond' as s,
                         random(-30, 30) as m, random(-3, 3) as n, random(-1000000000000, 1000000000000) * (g % 3) as u
                  from generate_series(1, 3000) g) random_values
            """);

        var events = await database.SnapshotAsync("t");
        Assert.Equal(3000, events.Count);
        Assert.All(events.Select(e => e.After), row => Assert.All(
            "dsi", c => Assert.Equal(row.GetProperty($"{c}_is").GetInt64(), row.GetProperty($"{c}").GetInt64())));
    }

    [Theory]
    [InlineData("SQL_ASCII", @"\x61ff22c3a9e282", "a\uEFFF\"é\uEFE2\uEF82")]
    [InlineData("LATIN1", @"\x61ff22e9", "aÿ\"é")]
    [InlineData("WIN1252", @"\x80c38122", "€Ã\uEF81\"")]
    [InlineData("EUC_JP", @"\xa4a2618eb18fabb1a9a1", "あaｱé\uEFA9\uEFA1")]
    public async Task Text_of_another_encoding_becomes_valid_JSON(string encoding, string bytes, string expected)
    {
        await using var database = await EventDatabase.CreateAsync(servers, encoding: encoding);
        await database.RunAsync("create table t (é text primary key, a text[])");
        await database.RunAsync($"insert into t select v, array[v] from convert_from('{bytes}', '{encoding}') v");

        Assert.All([Assert.Single(await database.SnapshotAsync("t")), Assert.Single(await database.ChangesAsync())], seen =>
        {
            Assert.Equal(expected, seen.After.GetProperty("é").GetString());
            Assert.Equal(expected, seen.After.GetProperty("a")[0].GetString());
        });
    }

    private static string[] ManualRow(string type) => Assert.Single(
        File.ReadLines(Path.Combine(RepositoryLayout.Root, "docs", "reference", "change-events.md"))
            .SkipWhile(line => line != "## Types").Skip(1).TakeWhile(line => !line.StartsWith('#'))
            .Where(line => line.StartsWith('|'))
            .Select(line => line.Split('|', StringSplitOptions.TrimEntries)[1..]),
        cells => cells[0].Split(", ").Any(name => name.Trim('`') == type));
}

using System.Text.Json;
using Redoubt.Streaming.Tests.Events;

namespace Redoubt.Streaming.Tests.Engine;

/// <summary>Which migrations need a new snapshot. The oracle is a snapshot before and after.</summary>
[Full]
public sealed class LayoutTests(EventServers servers)
{
    private const string Schema = """
        create schema s; set search_path = s;
        create type mood as enum ('sad', 'glad'); create type inner_mood as enum ('low'); create domain wrapped as inner_mood;
        create type ranged as enum ('a', 'z'); create type span as range (subtype = ranged);
        create type pair as (a int, moods wrapped[]); create domain seven as int default 7;
        create table t (
            id int primary key, u int not null unique, v int, d int default 1, name varchar(9), padded char(4), n numeric(5,2),
            at timestamp(3), net cidr, m mood, p pair, r span, g int generated always as (id + 1) stored);
        insert into t values (1, 2, -3, 4, 'x', 'y', 1.5, '2000-01-01', '10.0.0.1', 'sad', '(1,{low})', '[a,z]');
        """;

    /// <summary>Statements after a bar are transactions of their own; the layout is taken after the one before an arrow.</summary>
    private static readonly string[] Harmless =
    [
        "alter table t add z int", "alter table t add z int, alter z set default 1", "alter table t add z mood default null",
        "alter table t alter name type varchar(20)", "alter table t alter name type text", "alter table t alter n type numeric(9,2)",
        "alter table t alter v set not null, alter d set default 2, alter name set statistics 5", "grant select (v) on t to public",
        "vacuum full t", "cluster t using t_pkey", "reindex table concurrently t", "create index on t (v)", "analyze t",
        "vacuum (freeze, full) pg_attribute", "alter table t add z int default 5 => vacuum full t",
        "alter type mood add value 'mad' before 'glad'", "alter type mood rename to temper", "alter type pair rename attribute a to b",
        "alter table t replica identity full", "alter table t replica identity full => alter table t replica identity default",
        "alter table t drop constraint t_pkey, add primary key (id)",
    ];

    private static readonly string[] ChangingRows =
    [
        "alter table t add z int default 5", "alter table t add z int default 5 | alter table t alter z drop default | vacuum full t",
        "alter table t add z float default random()", "alter table t add z serial", "alter table t add z seven",
        "alter table t drop v", "alter table t drop v, add v int", "alter table t rename v to w",
        "alter table t alter v type int using v * 2", "alter table t alter d type int using d * 2",
        "alter table t add z int default 5 => alter table t alter z type int using 6",
        "alter table t alter id type int8 using id + 1000", "alter table t alter v type text | alter table t alter v type int using 0",
        "alter table t alter v type oid", "alter table t alter padded type text", "alter table t alter n type numeric",
        "alter table t alter n type numeric(9,3)", "alter table t alter at type timestamp(6)", "alter table t alter net type inet",
        "set timezone = 'UTC'; alter table t alter at type timestamptz", "alter type mood rename value 'sad' to 'blue'",
        "alter type inner_mood rename value 'low' to 'deep'", "alter type ranged rename value 'a' to 'b'",
        "alter type pair add attribute c int", "alter type pair drop attribute a", "drop type mood cascade",
        "alter table t drop constraint t_pkey, add primary key (u)", "alter table t replica identity using index t_u_key",
        "alter table t replica identity full => alter table t drop constraint t_pkey",
    ];

    /// <summary>The rows are as before, but changes in between may have had other values or keys.</summary>
    private static readonly string[] Undone =
    [
        "alter table t add z int | alter table t drop z", "alter table t add z mood[]",
        "alter type inner_mood add value 'x' | alter type inner_mood rename value 'x' to 'y'",
        "alter type mood rename value 'sad' to 'blue' | alter type mood rename value 'blue' to 'sad'",
        "alter type pair add attribute c int | alter type pair drop attribute c",
        "alter table t replica identity full => alter table t drop constraint t_pkey | alter table t add primary key (id)",
    ];

    [Theory]
    [InlineData(17, "alter table t alter g drop expression")]
    [InlineData(18, "alter table t alter g set expression as (id + 2)")]
    public async Task A_migration_needs_a_snapshot_if_it_changes_the_events_of_rows(int major, string ofGenerated)
    {
        await using var database = await EventDatabase.CreateAsync(servers, major);
        await database.RunAsync($"create publication {database.Stream.Slot}");
        var wrong = new List<string>();
        foreach (string migration in (string[])[.. Harmless, .. ChangingRows, .. Undone, ofGenerated])
        {
            // A column that a generated one uses cannot be retyped.
            string schema = migration == ofGenerated ? Schema : Schema.Replace("(id + 1)", "(1)", StringComparison.Ordinal);
            await database.RunAsync($"drop schema if exists s cascade; {schema} alter publication {database.Stream.Slot} add table t");
            string[] steps = migration.Split(" => ");
            await RunAsync(steps.Length > 1 ? steps[0] : "select");
            var (before, row) = (await database.LayoutAsync(), await RowAsync());
            await RunAsync(steps[^1]);
            var (after, isSame) = (await database.LayoutAsync(), row == await RowAsync());
            string? cause = before.Layout.ChangeTo(after.Layout);
            if ((cause is null) != Harmless.Contains(migration) || isSame != (cause is null || Undone.Contains(migration))
                || (before.Stamp == after.Stamp && !before.Layout.IsSame(after.Layout)))
            {
                wrong.Add($"{migration}: {cause ?? "harmless"}, {(isSame ? "the same" : "another")} row");
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));

        async Task RunAsync(string statements)
        {
            foreach (string statement in statements.Split(" | "))
            {
                await database.RunAsync(statement);
            }
        }

        async Task<string> RowAsync()
        {
            var seen = Assert.Single(await database.SnapshotAsync("s.t"));
            string key = seen.Key is null or "" ? "" : JsonElement.Parse(seen.Key).GetProperty("payload").GetRawText();
            return key + string.Join(',', seen.After.EnumerateObject().Where(column => column.Value.ValueKind != JsonValueKind.Null));
        }
    }
}

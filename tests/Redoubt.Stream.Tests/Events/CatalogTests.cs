using System.Text.Json;

namespace Redoubt.Streaming.Tests.Events;

public sealed class CatalogTests(EventServers servers)
{
    [Fact]
    public async Task A_snapshot_and_a_change_have_the_same_key_and_columns()
    {
        (string Table, string Key)[] tables =
        [
            ("(a int, b int, c int, primary key (c, a) include (b))", "{a:1,c:3}"),
            ("(a int, b int, c int, primary key (c, a) include (b)); alter table t replica identity full", "{a:1,c:3}"),
            ("(a int primary key, b int not null, c int); create unique index i on t (b);"
                + "alter table t replica identity using index i", "{b:2}"),
            ("(a int primary key deferrable, b int, c int); alter table t replica identity full", "-"),
            ("(a int primary key, b int, c int); alter table t replica identity nothing", "-"),
            ("(a int not null unique, b int, c int); alter table t replica identity full", "-"),
            ("(x int, a int, y int, b int primary key, c int); alter table t drop x, drop y, replica identity full", "{b:2}"),
        ];
        await using var database = await EventDatabase.CreateAsync(servers);
        foreach (var (table, key) in tables)
        {
            await database.RunAsync($"drop table if exists t; create table t {table}; insert into t values (1, 2, 3)");
            var (change, row) = (Assert.Single(await database.ChangesAsync()), Assert.Single(await database.SnapshotAsync("t")));
            Assert.Equal(($"c {key} null {{a:1,b:2,c:3}}", $"r {key} null {{a:1,b:2,c:3}}"), (change.Summary, row.Summary));
            Assert.Equal(change.Key, row.Key);
        }

        Assert.Null(await database.DescribeAsync(4_000_000_000));
    }

    [Theory]
    [InlineData(17, "", "{id:1}")]
    [InlineData(18, ", v int generated always as (id + 2) virtual", "{id:1,s:2}")]
    public async Task Generated_columns_are_in_a_snapshot_only_if_they_are_in_changes(int major, string more, string row)
    {
        await using var database = await EventDatabase.CreateAsync(servers, major);
        await database.RunAsync($"create table t (id int primary key{more}, s int generated always as (id + 1) stored)");

        Assert.Equal([$"c {{id:1}} null {row}"], await database.SummariesAsync("insert into t (id) values (1)"));
        Assert.Equal($"r {{id:1}} null {row}", Assert.Single(await database.SnapshotAsync("t")).Summary);
    }

    [Fact]
    public async Task Odd_names_stay_as_they_are()
    {
        await using var database = await EventDatabase.CreateAsync(servers);
        const string Table = "\"My \"\"S\".\"t;\\é\"";
        await database.RunAsync($"create schema \"My \"\"S\"; create table {Table} (\"a\"\"\n$1\" int primary key, \"select\" int)");
        await database.RunAsync($"insert into {Table} values (1, 2)");

        Assert.All([Assert.Single(await database.ChangesAsync()), Assert.Single(await database.SnapshotAsync(Table))], seen =>
        {
            var source = seen.Payload.GetProperty("source");
            Assert.Equal("p.My__S.t___", seen.Topic);
            Assert.Equal("p.My__S.t___.Key", JsonElement.Parse(seen.Key).GetProperty("schema").GetProperty("name").GetString());
            Assert.Equal(("My \"S", "t;\\é"), (source.GetProperty("schema").GetString(), source.GetProperty("table").GetString()));
            Assert.Equal(["a\"\n$1", "select"], seen.After.EnumerateObject().Select(column => column.Name));
        });
    }

    [Theory]
    [InlineData("default")]
    [InlineData("full")]
    public async Task A_change_has_the_columns_of_its_time(string identity)
    {
        await using var database = await EventDatabase.CreateAsync(servers);
        await database.RunAsync($"create table t (a text, id int primary key, n numeric(4,1)); alter table t replica identity {identity}");

        Assert.Equal(
            ["c {id:1} null {a:x,id:1,n:Cg==}", "c {k:2} null {a:y,k:2,n:ZA==,z:true}"],
            await database.SummariesAsync("""
                insert into t values ('x', 1, 1);
                alter table t rename id to k; alter table t alter n type numeric(5,2), add z bool;
                insert into t values ('y', 2, 1, true);
                alter table t drop n
                """));
        Assert.Equal(["c {k:3} null {a:z,k:3,z:null}"], await database.SummariesAsync("insert into t values ('z', 3); drop table t"));
    }

    [Fact]
    public async Task A_key_that_the_catalog_no_longer_tells_is_not_guessed()
    {
        await using var database = await EventDatabase.CreateAsync(servers);
        await database.RunAsync("create table t (a int, b int, id int primary key); alter table t drop a, replica identity full");

        Assert.Equal(["c - null {b:1,id:2}"], await database.SummariesAsync("insert into t values (1, 2); alter table t rename id to k"));
    }

    [Theory]
    [InlineData(false, "{m:sad,ms:[sad],n:7,ns:[7],s:1000,h:{\\a\\:\\b\\}}")]
    [InlineData(true, "{m:sad,ms:{text:{sad}},n:7,ns:[7],s:{text:1970-01-01 00:00:01},h:{\\a\\:\\b\\}}")]
    public async Task A_dropped_type_gives_no_wrong_value(bool restart, string row)
    {
        await using var database = await EventDatabase.CreateAsync(servers);
        const string Insert = "insert into t values ('sad', '{sad}', 7, '{7}', '1970-01-01 00:00:01', 'a=>b')";
        await database.SummariesAsync($"""
            create schema s; create extension hstore schema s; create type s.mood as enum ('sad');
            create domain s.n as int; create domain s.ns as int[]; create domain s.stamp as timestamp(3);
            create table t (m s.mood, ms s.mood[], n s.n, ns s.ns, s s.stamp, h s.hstore); {Insert}
            """);
        if (restart)
        {
            database.Restart();
        }

        Assert.Equal([$"c - null {row}"], await database.SummariesAsync($"{Insert}; drop table t; drop schema s cascade"));
    }
}

using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Postgres;
using Redoubt.Streaming.Progress;
using Redoubt.Streaming.Tables;
using Redoubt.Streaming.Tests.Events;

namespace Redoubt.Streaming.Tests.Engine;

/// <summary>Which tables a stream takes. PostgreSQL is the oracle for what is safe to publish.</summary>
public sealed class SelectionTests(EventServers servers)
{
    private static readonly StreamDefinition All = new() { Name = "s", Id = Guid.NewGuid(), Database = "app", TopicPrefix = "s" };

    private static readonly string[] Definitions =
    [
        "(id int PRIMARY KEY)",
        "(id int)",
        "(id int UNIQUE NOT NULL)",
        "(id int PRIMARY KEY DEFERRABLE)",
        "(id int); ALTER TABLE t REPLICA IDENTITY FULL",
        "(id int PRIMARY KEY); ALTER TABLE t REPLICA IDENTITY NOTHING",
        "(id int NOT NULL); CREATE UNIQUE INDEX i ON t (id); ALTER TABLE t REPLICA IDENTITY USING INDEX i",
        "(id int PRIMARY KEY); CREATE UNIQUE INDEX i ON t (id); ALTER TABLE t REPLICA IDENTITY USING INDEX i; DROP INDEX i",
        "(id int, g int GENERATED ALWAYS AS (id) STORED, PRIMARY KEY (id) INCLUDE (g))",
        "(id int, g int GENERATED ALWAYS AS (id) STORED); ALTER TABLE t REPLICA IDENTITY FULL",
    ];

    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    public async Task A_new_stream_refuses_a_table_exactly_when_a_stock_publication_would_break_its_updates_or_its_key(int version)
    {
        const string generatedKey = "(id int, g int GENERATED ALWAYS AS (id) STORED PRIMARY KEY)";
        string[] virtuals = version < 18 ? [] : ["(id int, g int GENERATED ALWAYS AS (id) VIRTUAL); ALTER TABLE t REPLICA IDENTITY FULL"];
        await using var connection = new NpgsqlConnection((await servers.GetAsync(version)).ConnectionString("postgres"));
        await connection.OpenAsync();
        foreach (string definition in Definitions.Concat(virtuals).Append(generatedKey))
        {
            await using var transaction = await connection.BeginTransactionAsync();
            string generated = version < 18 ? "" : "WITH (publish_generated_columns = stored)";
            string sql = $"CREATE SCHEMA selected; SET LOCAL search_path = selected; CREATE TABLE t {definition}; "
                + $"CREATE PUBLICATION {All.Slot} FOR TABLE t {generated}";
            await using var create = new NpgsqlCommand(sql, connection);
            await create.ExecuteNonQueryAsync();
            var table = (await Catalog.TablesAsync(connection, All, default)).Single(table => table.Name.Schema == "selected");
            bool breaks = await Record.ExceptionAsync(() => connection.QueryAsync("DELETE FROM t", default)) is not null;
            bool isRefused = new TableSelection(All, [table]).Refusal is not null;
            Assert.True(isRefused == (breaks || (version < 18 && definition == generatedKey)), definition);
            Assert.NotEqual(0u, table.Membership);
        }
    }

    [Theory]
    [InlineData("(id regclass PRIMARY KEY)", true)]
    [InlineData("(n int, id regrole[], PRIMARY KEY (n, id))", true)]
    [InlineData("(id pair PRIMARY KEY)", true)]
    [InlineData("(id span PRIMARY KEY)", true)]
    [InlineData("(id int PRIMARY KEY, u regtype NOT NULL UNIQUE); ALTER TABLE t REPLICA IDENTITY USING INDEX t_u_key", true)]
    [InlineData("(id int, rights aclitem[]); ALTER TABLE t REPLICA IDENTITY FULL", true)]
    [InlineData("(id int PRIMARY KEY, of regclass); ALTER TABLE t REPLICA IDENTITY FULL", false)]
    [InlineData("(id oid, of regclass, PRIMARY KEY (id) INCLUDE (of))", false)]
    [InlineData("(id region PRIMARY KEY)", false)]
    public async Task A_table_is_refused_if_renaming_another_object_changes_its_key(string definition, bool isRefused)
    {
        await using var connection = new NpgsqlConnection((await servers.GetAsync(17)).ConnectionString("postgres"));
        await connection.OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        string sql = $"""
            CREATE SCHEMA named; SET LOCAL search_path = named; CREATE TYPE region AS ENUM ('east'); CREATE DOMAIN relation AS regclass;
            CREATE TYPE pair AS (n int, of relation); CREATE TYPE span AS RANGE (subtype = regclass); CREATE TABLE t {definition}
            """;
        await using var create = new NpgsqlCommand(sql, connection);
        await create.ExecuteNonQueryAsync();
        var table = (await Catalog.TablesAsync(connection, All, default)).Single(table => table.Name.Schema == "named");
        Assert.Equal(isRefused, new TableSelection(All, [table]).Refusal?.Message.Contains("regclass", StringComparison.Ordinal) ?? false);
    }

    [Theory]
    [InlineData("ADD NOT NULL k NOT VALID", true)]
    [InlineData("ADD NOT NULL k, ADD NOT NULL extra NOT VALID", false)]
    public async Task A_table_is_refused_if_its_key_may_be_null(string constraints, bool isRefused)
    {
        await using var connection = new NpgsqlConnection((await servers.GetAsync(18)).ConnectionString("postgres"));
        await connection.OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        string sql = $"""
            CREATE SCHEMA nulls; SET LOCAL search_path = nulls; CREATE TABLE t (k int UNIQUE, extra int);
            ALTER TABLE t {constraints}; ALTER TABLE t REPLICA IDENTITY USING INDEX t_k_key
            """;
        await using var create = new NpgsqlCommand(sql, connection);
        await create.ExecuteNonQueryAsync();
        var table = (await Catalog.TablesAsync(connection, All, default)).Single(table => table.Name.Schema == "nulls");
        Assert.Equal(isRefused, new TableSelection(All, [table]).Refusal?.Message.Contains("NOT VALID", StringComparison.Ordinal) ?? false);
    }

    [Theory]
    [InlineData("a b", "a_b", @"s.public.a_b-\w{8} s.public.a_b")]
    [InlineData("a.b", "a_b", @"s.public.a\.b s.public.a_b-\w{8}")]
    [InlineData("订单", "客户", @"s.public.__-\w{8} s.public.__-\w{8}")]
    public void No_name_gets_the_topic_of_another_and_each_keeps_its_own(string first, string second, string topics)
    {
        var both = new TableSelection(All, [Table(1, first), Table(2, second)]);
        Assert.Null(both.Refusal);
        Assert.Matches($"^{topics}$", string.Join(' ', both.Wanted.Select(table => table.Topic).Distinct()));

        var state = Planned(new TableSelection(All, [Table(1, first)]));
        string topic = Assert.Single(state.Tables).Key;
        var later = new TableSelection(All, [Table(2, second), Table(3, first)], state.Retire(state.Live, All)).Wanted;
        Assert.Equal((TopicNames.Of("s", "public", first), topic), (topic, later[1].Topic));
        Assert.NotEqual(TopicNames.CollisionKey(topic), TopicNames.CollisionKey(later[0].Topic));
        Assert.NotEqual(topic, new TableSelection(All, [Table(2, second)], state.Retire(state.Live, All)).Wanted[0].Topic);
    }

    [Fact]
    public void A_table_without_an_identity_stops_a_stream_of_all_tables_only_at_its_start_and_is_held_once_consumers_miss_it()
    {
        var orders = Table(1, "orders") with { Membership = 9 };
        var state = Planned(new TableSelection(All, [orders]));
        var scratch = new TableSelection(All, [orders, Table(2, "copy") with { HasIdentity = false }], state);
        Assert.Empty(scratch.Held);
        Assert.Equal(2u, Assert.Single(scratch.NewIn(state)).Table.Oid);
        Assert.Equal(StreamReasons.NoReplicaIdentity, scratch.Refusal!.Reason);

        var keyless = orders with { HasIdentity = false };
        Assert.Empty(new TableSelection(All, [keyless], state).Held);
        foreach (var entry in state.Live.SelectMany(table => new[] { table with { Key = ["id"] }, table with { LacksOldRows = true } }))
        {
            var held = new TableSelection(All, [keyless], state.With([entry]));
            Assert.Equal(StreamReasons.NoReplicaIdentity, held.Held.Single().Reason);
            Assert.Empty(held.EndedIn(state.With([entry])));
        }
    }

    [Theory]
    [InlineData(false, false, null)]
    [InlineData(true, false, HeldTable.ChangesMissed)]
    [InlineData(true, true, null)]
    public void A_gap_in_a_state_of_format_2_is_replaced_without_a_truncate_event_only_on_request(bool skips, bool asks, string? reason)
    {
        CatalogTable[] catalog = [Table(1, "orders")];
        var state = Planned(new TableSelection(All, catalog));
        state = state.Change(state.Live, table => table with { IsRetired = true, HasGap = true });
        var stream = All with { SkipTruncates = skips, SnapshotRequests = asks ? SnapshotRequest.For(["orders"]) : null };
        Assert.Equal(reason, new TableSelection(stream, catalog, state).Held.SingleOrDefault()?.Reason);
    }

    [Fact]
    public void A_table_that_cannot_be_published_is_held_if_it_replaces_a_published_one()
    {
        var state = Planned(new TableSelection(All, [Table(1, "orders") with { Membership = 9 }]));
        string? ReasonFor(CatalogTable successor) => new TableSelection(All, [successor], state).Held.SingleOrDefault()?.Reason;

        Assert.Equal(StreamReasons.TableUnsupported, ReasonFor(Table(2, "orders") with { HasNamingKey = true }));
        Assert.Equal(StreamReasons.TableUnsupported, ReasonFor(Table(2, "orders") with { IsUnlogged = true }));
        Assert.Null(ReasonFor(Table(2, "orders") with { Kind = 'v' }));
        Assert.Null(ReasonFor(Table(2, "orders")));
    }

    [Theory]
    [InlineData(false, "sales two")]
    [InlineData(true, "")]
    public void A_root_that_loses_a_partition_gets_a_snapshot_unless_its_consumers_keep_removed_rows(bool skips, string again)
    {
        var stream = All with { Tables = ["sales"], PublishViaPartitionRoot = true, SkipTruncates = skips };
        var root = Table(2, "sales") with { Kind = 'p', Parent = 1, Key = "id" };
        CatalogTable[] catalog = [Table(1, "top") with { Kind = 'p' }, root, Leaf(3, "two"), Leaf(4, "one")];
        var state = Planned(new TableSelection(stream, catalog));
        Assert.Equal(Enumerable.Repeat("s.public.sales", 3), state.Live.Select(table => table.Topic));
        Assert.Equal("new", Assert.Single(new TableSelection(stream, [.. catalog, Leaf(5, "new")], state).NewIn(state)).Table.Name.Name);

        var dropped = new TableSelection(stream, catalog[..^1], state);
        var after = state.Retire(dropped.EndedIn(state), stream);
        Assert.Empty(after.ChangesSince(state)["table.s.public.sales/4"]);
        Assert.Equal(again, string.Join(' ', dropped.NewIn(after, dropped.StaleIn(after)).Select(wanted => wanted.Table.Name.Name)));

        var otherKey = new TableSelection(stream, [root, Leaf(3, "two") with { Key = "code" }], state).Held.Single();
        Assert.Contains("'public.two' has another key", otherKey.Message, StringComparison.Ordinal);

        var newcomer = new TableSelection(stream, [.. catalog, Leaf(5, "new") with { IsUnlogged = true }], state);
        Assert.Equal(["public.new Held", "public.sales Streaming"], newcomer.Report(state, null).Select(t => $"{t.Name} {t.State}"));

        static CatalogTable Leaf(uint oid, string name) => Table(oid, name) with { Parent = 2, Key = "id", Membership = oid };
    }

    [Fact]
    public void A_request_means_a_table_or_its_partitions_and_one_that_means_none_is_shown()
    {
        CatalogTable[] catalog = [Table(1, "parted") with { Kind = 'p' }, Table(2, "part") with { Parent = 1 }, Table(3, "other")];
        var state = Planned(new TableSelection(All, catalog));
        var selection = new TableSelection(All with { SnapshotRequests = SnapshotRequest.For(["Parted", "typo"]) }, catalog, state);
        Assert.Equal(
            ["public.other Streaming", "public.part Pending", "public.typo Excluded"],
            selection.Report(state, null).Select(table => $"{table.Name} {table.State}"));
        Assert.Contains("wrong name", StreamRules.SnapshotRequestsProblem(SnapshotRequest.For(["a b"])), StringComparison.Ordinal);
    }

    [Fact]
    public void What_a_stream_of_all_tables_excludes_stops_one_that_names_it_unless_it_can_be_published()
    {
        CatalogTable[] catalog =
        [
            Table(1, "extension") with { IsOfExtension = true },
            Table(2, "parted") with { Kind = 'p', HasIdentity = false },
            Table(3, "remote") with { Kind = 'f', Parent = 2, HasIdentity = false },
            Table(4, "scratch") with { IsUnlogged = true },
            Table(5, "shown") with { Kind = 'v', HasIdentity = false },
        ];
        var all = new TableSelection(All, catalog);
        Assert.Empty(all.Held);
        Assert.Equal(["Excluded", "Excluded", "Excluded"], all.Report(StreamState.Empty, null).Select(table => table.State));
        Assert.Equal(
            [null, .. Enumerable.Repeat(StreamReasons.TableUnsupported, 3), StreamReasons.TableMissing],
            "extension parted scratch shown absent".Split(' ')
                .Select(name => new TableSelection(All with { Tables = [name] }, catalog).Refusal?.Reason));
    }

    [Fact]
    public void A_dropped_partition_ends_after_its_changes_and_one_that_the_user_has_removed_at_once()
    {
        var state = StreamState.Empty.With([
            new TableState
            {
                Topic = "s.public.part",
                Oid = 2,
                Table = new("public", "part"),
                Ancestors = [new("public", "parted")],
                Membership = 9,
                Since = default,
            },
        ]);
        CatalogTable[] catalog = [Table(1, "parted") with { Kind = 'p' }, Table(3, "other")];
        var dropped = new TableSelection(All with { Tables = ["parted"] }, catalog);
        Assert.Equal((1, 0), (dropped.EndedIn(state).Count, dropped.RemovedIn(state).Count));
        Assert.Single(new TableSelection(All with { Tables = ["other"] }, catalog).RemovedIn(state));
    }

    private static StreamState Planned(TableSelection selection) => StreamState.Empty.With(selection.Wanted.Select(wanted => new TableState
    {
        Topic = wanted.Topic,
        Oid = wanted.Table.Oid,
        Table = wanted.Table.Name,
        Ancestors = wanted.Ancestors,
        Membership = wanted.Table.Membership,
        Root = wanted.Root,
        Since = default,
    }));

    private static CatalogTable Table(uint oid, string name) => new(oid, new SqlTableName("public", name));
}

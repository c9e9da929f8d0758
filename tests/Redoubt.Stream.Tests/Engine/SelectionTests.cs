using Npgsql;
using Redoubt.Control.Streams;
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
    public async Task A_table_is_unsafe_exactly_when_publishing_it_breaks_its_updates_or_its_key(int version)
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
            Assert.True(table.IsUnsafe == (breaks || (version < 18 && definition == generatedKey)), definition);
            Assert.NotEqual(0u, table.Membership);
        }
    }

    [Theory]
    [InlineData("a b", "a_b")]
    [InlineData("a.b", "a_b")]
    public void Two_tables_with_one_topic_stop_the_stream(string first, string second)
    {
        var problem = new TableSelection(All, [Table(1, first), Table(2, second)]).ProblemIn(StreamState.Empty)!;
        Assert.Equal(StreamReasons.TableUnsupported, problem.Reason);
        Assert.Contains($"'public.{second}' and the table 'public.\"{first}\"'", problem.Message, StringComparison.Ordinal);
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
        Assert.Null(all.ProblemIn(StreamState.Empty));
        Assert.Equal(["Excluded", "Excluded", "Excluded"], all.Report(StreamState.Empty, null).Select(table => table.State));
        Assert.Equal(
            [null, .. Enumerable.Repeat(StreamReasons.TableUnsupported, 3), StreamReasons.TableMissing],
            "extension parted scratch shown absent".Split(' ')
                .Select(name => new TableSelection(All with { Tables = [name] }, catalog).ProblemIn(StreamState.Empty)?.Reason));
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

    private static CatalogTable Table(uint oid, string name) => new(oid, new SqlTableName("public", name));
}

using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Local;
using Redoubt.Local.Streams;
using Redoubt.Local.Toolchain;
using Redoubt.Verify;
using Redoubt.Wal;

namespace Redoubt.Cli.Tests.Streams;

/// <summary>Table names and replica identities mean what they mean to a stock PostgreSQL.</summary>
public sealed class TableOracleTests
{
    private static readonly string[] Names =
    [
        "orders", "Orders", "Sales.ORDERS", " a . b ", "\"A\"", "\"a.b\"", "\"a,b\".\"c\"\"d\"", "\"\"\"\"", "_a$1", "Größe.ÄB",
        "\"a b\".select", "", " ", ".", "a.", ".a", "\"\"", "\"a", "a\"b\"", "\"a\"b", "1a", "$a", "a b", "a-b", "a,b", "a;", "'a'",
    ];

    private static readonly string[] Tables = ["keyed", "\"No, Key\"", "whole", "indexed", "nothing", "deferred", "parts"];

    private const string Schema = """
        CREATE TABLE keyed (id int PRIMARY KEY);
        CREATE TABLE "No, Key" (id int UNIQUE);
        CREATE TABLE whole (id int); ALTER TABLE whole REPLICA IDENTITY FULL;
        CREATE TABLE indexed (id int NOT NULL UNIQUE); ALTER TABLE indexed REPLICA IDENTITY USING INDEX indexed_id_key;
        CREATE TABLE nothing (id int PRIMARY KEY); ALTER TABLE nothing REPLICA IDENTITY NOTHING;
        CREATE TABLE deferred (id int PRIMARY KEY DEFERRABLE);
        CREATE TABLE parts (id int) PARTITION BY LIST (id); ALTER TABLE parts REPLICA IDENTITY FULL;
        CREATE TABLE part PARTITION OF parts DEFAULT;
        CREATE TABLE leafless (id int) PARTITION BY LIST (id);
        CREATE UNLOGGED TABLE unlogged (id int);
        CREATE VIEW seen AS TABLE keyed;
        INSERT INTO parts VALUES (1);
        CREATE PUBLICATION oracle FOR ALL TABLES;
        """;

    [Fact]
    public async Task Names_are_read_and_tables_are_refused_as_PostgreSQL_would()
    {
        string folder = Directory.CreateTempSubdirectory("redoubt-tables-").FullName;
        try
        {
            await using var server = new StockPostgres(PgVersion.Pg17, await PostgresBinaries.EnsureAsync(17), folder);
            await server.InitDbAsync(checksums: false, default);
            await server.StartAsync(new Dictionary<string, string>(), default);
            await using var session = new NpgsqlConnection(server.ConnectionString());
            await session.OpenAsync();
            await CompareNamesAsync(session);
            await CompareIdentitiesAsync(session);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact]
    public void A_comma_in_quotes_is_part_of_a_name_and_one_table_has_one_spelling()
    {
        Assert.Equal(["public.a", "\"b,c\".\"D\"", "s.e"], SqlTableName.ParseList("A, \"b,c\".\"D\",\"s\".e").Select(t => t.ToString()));
        Assert.Contains("named twice", StreamRules.TablesProblem(["Orders", "public.\"orders\""]), StringComparison.Ordinal);
        Assert.Contains("at most 63 bytes", StreamRules.TablesProblem([new string('ä', 32)]), StringComparison.Ordinal);
    }

    private static async Task CompareNamesAsync(NpgsqlConnection session)
    {
        foreach (string text in Names)
        {
            await using var parse = new NpgsqlCommand("SELECT parse_ident($1)", session) { Parameters = { new() { Value = text } } };
            string[]? parts = null;
            _ = await Record.ExceptionAsync(async () => parts = (string[]?)await parse.ExecuteScalarAsync());
            var expected = parts is null ? null : new SqlTableName(parts.Length == 1 ? "public" : parts[0], parts[^1]);
            Assert.Equal((text, expected), (text, SqlTableName.TryParse(text, out var table) ? table : null));
            Assert.True(table is null || (SqlTableName.Parse($"{table}") == table && SqlTableName.Parse(table.Quoted) == table), text);
        }
    }

    private static async Task CompareIdentitiesAsync(NpgsqlConnection session)
    {
        await RunAsync(Schema);
        foreach (string table in Tables)
        {
            bool breaks = await Record.ExceptionAsync(() => RunAsync($"DELETE FROM {table}"))
                is PostgresException { SqlState: PostgresErrorCodes.ObjectNotInPrerequisiteState };
            Assert.Equal((table, breaks), (table, (await RefusalAsync(table)).Contains("no replica identity", StringComparison.Ordinal)));
        }

        Assert.StartsWith(
            "The tables public.\"No, Key\", public.deferred, public.nothing, public.part have no",
            await RefusalAsync(),
            StringComparison.Ordinal);
        Assert.Equal("", await RefusalAsync("keyed", "whole", "indexed", "leafless"));
        Assert.Contains("public.\"Keyed\" does not exist", await RefusalAsync("keyed", "\"Keyed\""), StringComparison.Ordinal);
        foreach (string table in (string[])["unlogged", "seen", "keyed_pkey", "pg_catalog.pg_class"])
        {
            Assert.Contains("not a logged user table", await RefusalAsync(table), StringComparison.Ordinal);
        }

        async Task RunAsync(string sql)
        {
            await using var command = new NpgsqlCommand(sql, session);
            await command.ExecuteNonQueryAsync();
        }

        async Task<string> RefusalAsync(params string[] tables)
        {
            var stream = new StreamDefinition { Name = "s", Id = Guid.NewGuid(), Database = "d", TopicPrefix = "s", Tables = tables };
            return await Record.ExceptionAsync(() => TableCheck.RequireAsync(session, stream, default)) is { } refusal
                ? Assert.IsType<CliException>(refusal).Message : "";
        }
    }
}

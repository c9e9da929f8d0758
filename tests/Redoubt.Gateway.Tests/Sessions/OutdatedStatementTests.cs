using Redoubt.Gateway.Tests.Harness;
using Redoubt.Postgres.Wire;
using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Sessions;

/// <summary>Prepared statements whose tables change. A direct session has the right answers.</summary>
public abstract class OutdatedStatementTests(ShimDatabases databases, int major) : SessionTestBase(databases, major)
{
    private const string Schema = """
        drop schema if exists m cascade; create schema m; create type m.mood as enum ('ok');
        create table m.t (id int, a varchar(10), "b /1:ä" varchar(10), mood m.mood); insert into m.t values (1, 'a', 'b', 'ok')
        """;

    [Theory]
    [InlineData("alter table m.t add c int", "alter table m.t drop c")]
    [InlineData("alter table m.t alter id type bigint", "alter table m.t alter id type int")]
    [InlineData("alter table m.t alter a type varchar(20)", "alter table m.t alter a type varchar(10) collate \"C\"")]
    [InlineData("alter table m.t rename a to z", "alter table m.t rename z to a")]
    [InlineData("alter table m.t rename to away", "alter table m.away rename to t")]
    [InlineData("drop type m.mood cascade", "create type m.mood as enum ('ok'); alter table m.t add mood m.mood")]
    [InlineData("drop table m.t", "create table m.t (id text)")]
    public async Task A_statement_answers_after_a_move_as_it_does_without_one(string change, string next)
    {
        await Database.ExecuteAsync(Schema);
        RawClient[] sessions = [await LogInDirectlyAsync(), await LogInAsync("postgres")];
        foreach (var session in sessions)
        {
            await session.ScalarAsync(
                "set app.x = 1; prepare sql as select * from m.t; prepare inferred as select a from m.t where id = $1");
            byte[][] statements =
            [
                Parse("select * from m.t", "rows"), Parse("select count(*) from m.t where id = $1", "parameter"),
                Parse("update m.t set id = id", "none"), Parse("execute sql", "nested"), Parse("show app.x", "show"), Sync,
            ];
            Assert.Equal("11111Z", (await session.AskAsync(statements)).Types());
        }

        // First the change meets a session with a backend, and then one without.
        await Database.ExecuteAsync(change);
        await MoveAsync();
        Assert.Equal(await UseAsync(sessions[0]), await UseAsync(sessions[1]));
        await MoveAsync();
        await Database.ExecuteAsync(next);
        Assert.Equal(await UseAsync(sessions[0]), await UseAsync(sessions[1]));
        Assert.Equal("CCZ", (await sessions[1].AskAsync(Query("deallocate sql; deallocate rows"))).Types());
    }

    [Fact]
    public async Task The_unnamed_statement_never_returns_other_columns_than_it_was_described_with()
    {
        await Database.ExecuteAsync(Schema);
        var client = await LogInAsync("postgres");
        await client.AskAsync(Parse("select * from m.t"), Describe(""), Sync);
        await MoveAsync();
        Assert.Equal("2DCZ", (await client.AskAsync(Bind(), Execute, Sync)).Types());
        await Database.ExecuteAsync("alter table m.t rename a to z");
        for (int move = 0; move < 2; move++)
        {
            await MoveAsync();
            Assert.Equal("26000", await client.OutcomeAsync(Bind(), Execute, Sync));
        }
    }

    private static async Task<List<string>> UseAsync(RawClient session)
    {
        List<Message> answers = [];
        foreach (string name in (string[])["rows", "parameter", "none", "nested", "show", "sql"])
        {
            answers.AddRange(await session.AskAsync(Describe(name), Sync));
            answers.AddRange(await session.AskAsync(Bind(name), Execute, Sync));
        }

        answers.AddRange(await session.AskAsync(Query("execute inferred(1)")));
        answers.AddRange(await session.AskAsync(Query("select name, parameter_types from pg_prepared_statements order by 1")));
        return answers.ConvertAll(answer => answer.Type == 'E'
            ? string.Join(' ', "CMR".Select(field => ErrorResponse.Field(answer.Body, field)))
            : $"{answer.Type} {Convert.ToHexString(answer.Body)}");
    }

    public sealed class On17(ShimDatabases databases) : OutdatedStatementTests(databases, 17);

    public sealed class On18(ShimDatabases databases) : OutdatedStatementTests(databases, 18);

    [Full]
    public sealed class On19(ShimDatabases databases) : OutdatedStatementTests(databases, 19);
}

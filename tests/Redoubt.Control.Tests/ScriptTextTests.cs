using Redoubt.Control.Branches;

namespace Redoubt.Control.Tests;

/// <summary>Where a script's statements end, and which scripts are refused.</summary>
public sealed class ScriptTextTests
{
    [Theory]
    [InlineData("select 'a;''\\', \"b;\"\"\"")]
    [InlineData("select E'\\';', e'''\\\\'")]
    [InlineData("select date'\\'")]
    [InlineData("do $a$ begin commit; $$; $b$ \\ end $a$")]
    [InlineData("select a$b$, $1 /* ; /* ' */ ; */ -- ; '\n")]
    [InlineData("create rule r as on insert to t do (delete from a; delete from b)")]
    [InlineData("create or replace function f() returns int begin atomic select case when true then 1 end; select 2; end")]
    [InlineData("create function begin() returns int return case when true then 1 end")]
    [InlineData("rollback to savepoint a")]
    [InlineData("prepare transaction (int) as select $1")]
    [InlineData("copy (select * from stdin) to stdout")]
    [InlineData("refresh materialized view concurrently v")]
    [InlineData("repack (concurrently false) t")]
    public void Statement_ends_at_its_own_semicolon(string sql) =>
        Assert.Equal([sql, "select 2"], ScriptText.Parse($"{sql};; select 2").Select(statement => statement.Sql));

    [Fact]
    public void Byte_order_mark_CRLF_an_outer_transaction_and_COPY_data_are_taken()
    {
        var statements = ScriptText.Parse(
            "\uFEFF-- mask\r\nBEGIN;\r\nCOPY t (a) FROM stdin; -- rows\r\n';\\N\r\n\\.\r\nselect '😀',\r\nx;\r\nCOMMIT WORK;\r\n");
        Assert.Equal([new(3, "COPY t (a) FROM stdin", "';\\N\r\n"), new ScriptStatement(6, "select '😀',\r\nx", null)], statements);
        Assert.Equal((6, 6, 7), (statements[1].LineAt(0), statements[1].LineAt(13), statements[1].LineAt(14)));
        Assert.Empty(ScriptText.Parse("\uFEFF-- nothing yet"));
    }

    [Theory]
    [InlineData("select 1;\ncommit;", "line 2: COMMIT is not allowed")]
    [InlineData("begin;\nselect 1;", "line 1: BEGIN is not allowed")]
    [InlineData("begin;\nEnd;\nbegin; commit", "line 2: END is not allowed")]
    [InlineData("begin;\ncommit and chain", "line 1: BEGIN is not allowed")]
    [InlineData("/* a */ abort", "line 1: ABORT is not allowed")]
    [InlineData("-- a\rrollback", "line 1: ROLLBACK is not allowed")]
    [InlineData("prepare transaction 'x'", "line 1: PREPARE TRANSACTION is not allowed")]
    [InlineData("\nVACUUM (full) t", "line 2: VACUUM cannot run in a transaction")]
    [InlineData("drop database x", "line 1: DROP DATABASE cannot run in a transaction")]
    [InlineData("REPACK (verbose, CONCURRENTLY) t", "line 1: REPACK (CONCURRENTLY) cannot run in a transaction")]
    [InlineData("create unique index concurrently on t (a)", "line 1: CONCURRENTLY cannot run")]
    [InlineData("select 1;\n\\connect other", "line 2: '\\connect' is a command of psql")]
    [InlineData("select 1\n\\gexec", "line 2: '\\gexec' is a command of psql")]
    [InlineData("select\n'a;\n", "line 2: the string")]
    [InlineData("select e'\\", "line 1: the string")]
    [InlineData("do $x$ $y$", "line 1: the dollar-quoted string")]
    [InlineData("/* /* */", "line 1: the comment")]
    [InlineData("copy t from stdin; select 1", "line 1: the data of COPY")]
    [InlineData("s\0e\0", "line 1: the script has a zero byte")]
    public void Refusal_names_the_line(string sql, string beginning) =>
        Assert.StartsWith(beginning, ScriptText.Problem(sql), StringComparison.Ordinal);

    [Fact]
    public void Any_text_is_split_or_refused()
    {
        string[] parts = ["'", "\"", "e'", "$", "$a$", "\\", "\\.", ";", "\n", "\r", "--", "/*", "*/", "(", ")", " ", "copy t from stdin;"];
        var random = new Random(39);
        int refused = Enumerable.Range(0, 5000).Count(_ => ScriptText.Problem(string.Concat(random.GetItems(parts, 6))) is not null);
        Assert.InRange(refused, 1, 4999);
    }
}

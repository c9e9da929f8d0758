using System.Text;
using CsCheck;
using Redoubt.Load.Statements;

namespace Redoubt.Storage.Tests.Load;

/// <summary>No literal and no comment gets into the load history.</summary>
public sealed class LiteralsTests
{
    /// <summary>Each hides the letter Z and the digit 7, which the SQL around them lacks.</summary>
    private static readonly string[] Secrets =
    [
        "'Z'", "'Z''Z'", "'Z\\'", "'Z\\\\'", "'Z\\'Z'", "E'Z\\'Z'", "e'Z\\\\'", "E'Z'\n'Z\\'Z'", "'Z' -- Z\n'Z'", "U&'Z!0077' UESCAPE '!'",
        "B'7'", "x'7'", "N'Z'", "date'7'", "$$Z'Z$$", "$a$Z$$Z$b$Z$a$", "$\u00e9$Z$\u00e8$Z$\u00e9$", "'Z\"Z'", "'Z--Z'", "'Z/*Z'",
        "'Z$$Z'",
        "7", "7.7", ".7", "7e7", "7.7E-7", "0x7", "7_7", "-7", "/* Z' /* Z */ Z */", "-- Z'\n", "\"a'b\"='Z'", "a$b$='Z'", "$1+$q$Z$q$",
        "a+/*Z*/b", "a+--Z\nb", "'O'Z Z'",
    ];

    [Theory]
    [InlineData("SELECT  a1, \"B 2\"\n FROM t WHERE x = -1.5e-3 AND y = $2 -- why", "SELECT a1, \"B 2\" FROM t WHERE x = ? AND y = $2")]
    [InlineData("select -1, a + -2, a - -3, a * -4, a - 5", "select ?, a + ?, a - ?, a * ?, a - ?")]
    [InlineData("select a-1, true, b is not null from t where c is true", "select a-?, ?, b is not null from t where c is true")]
    [InlineData("select 1 where a in (1) or a IN (1, -2, null, 'x')", "select ? where a in (...) or a IN (...)")]
    [InlineData("select array[$1, $2] where a in (b, 1) or a in (1, 2, 'cu", "select array[...] where a in (b, ?) or a in (...)")]
    [InlineData("insert into t values (1, 'a'), (2, null), (3, 'c') returning a", "insert into t values (?, ?), ... returning a")]
    [InlineData("update t set a = b, password = c", "update t set a = b, password = c")]
    [InlineData("SET LOCAL app.token TO abc, \"def\"; select a", "SET LOCAL app.token TO ?; select a")]
    [InlineData("alter role r set app.key = abc", "alter role r set app.key = ?")]
    [InlineData("create role r password \"abc\" login", "create role r password ? login")]
    [InlineData("ALTER USER r PASSWORD abc", "ALTER USER r PASSWORD ?")]
    [InlineData("DO $x$ begin perform 1; end $x$ language plpgsql", "DO ? language plpgsql")]
    [InlineData("select 'a\\', b from t", "select ? ...")]
    [InlineData("/* only */", "")]
    public void A_statement_keeps_its_shape(string statement, string shown) => Assert.Equal(shown, Literals.Remove(statement));

    [Fact]
    public void Nothing_of_a_literal_is_left_wherever_the_text_is_cut() => Gen.OneOf<string>(Secrets).Array[1, 4].Sample(
        secrets =>
        {
            string statement = $"select {string.Join(" , ", secrets)} from t";
            for (int length = 0; length <= statement.Length; length++)
            {
                Assert.DoesNotContain(Literals.Remove(statement[..length]), c => c is 'Z' or '7');
            }
        },
        iter: 2_000);

    [Fact]
    public void Any_bytes_give_a_short_text() => Gen.Char["'\"$\\/*-+eEuU&1.()[],;= \nin set to\u00e9"].Array[0, 1500]
        .Sample(text => Literals.Remove(new string(text)).Length <= Literals.MaxLength + 4, iter: 2_000);

    [Fact]
    public void Names_are_decoded_after_the_literals_are_gone()
    {
        const uint Latin1 = 8;
        const string Statement = "select gr\u00f6\u00dfe, '\u00e4'", Shown = "select gr\u00f6\u00dfe, ?";
        Assert.Equal(Shown, Literals.Remove(Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(Statement))));
        Assert.Equal(Shown, Literals.Remove(Statement, Latin1));

        // In LATIN1 these are two letters, although their bytes are one in UTF-8.
        Assert.Equal("select \u00c3\u00a4", Literals.Remove("select \u00c3\u00a4", Latin1));
        Assert.Equal("select gr\ufffd\ufffde, ?", Literals.Remove(Statement));
    }
}

using System.Text;
using Redoubt.Gateway.Sessions.Reads;

namespace Redoubt.Gateway.Tests.Parsing;

/// <summary>The first words choose where a request is tried.</summary>
public sealed class StatementHintTests
{
    [Theory]
    [InlineData("/* a /* b */ */ -- c\n ((select 1))", "Read", false)]
    [InlineData("BEGIN ISOLATION LEVEL READ COMMITTED, READ ONLY;", "BeginReadOnly", true)]
    [InlineData("start transaction read only; select 1", "BeginReadOnly", false)]
    [InlineData("begin; select from only t", "Begin", false)]
    [InlineData("begin read only isolation level serializable", "Other", true)]
    [InlineData("begin isolation level repeatable read, read only", "Other", true)]
    [InlineData("begin isolation level repeatable read, read only; table t; commit", "BeginReadOnly", false)]
    [InlineData("commit work; -- done", "End", true)]
    [InlineData("commit and chain", "End", true)]
    [InlineData("abort transaction", "Rollback", true)]
    [InlineData("rollback to p", "Other", false)]
    [InlineData("commit; select 1", "Other", false)]
    [InlineData("DISCARD ALL", "Reset", true)]
    [InlineData("/* select", "Other", false)]
    [InlineData("--", "Other", false)]
    public void Only_a_lone_command_counts_as_reading_nothing(string text, string kind, bool isControl) =>
        Assert.Equal((kind, isControl), ($"{Of(text).Kind}", Of(text).IsControl));

    [Fact]
    public void A_shape_ignores_literals_but_not_names()
    {
        Assert.Equal(Of("select f1(1, 'a')").Shape, Of("select f1(234, 'bc')").Shape);
        Assert.NotEqual(Of("select f1(1)").Shape, Of("select f2(1)").Shape);
    }

    private static StatementHint Of(string text) => StatementHint.Of(Encoding.UTF8.GetBytes(text));
}

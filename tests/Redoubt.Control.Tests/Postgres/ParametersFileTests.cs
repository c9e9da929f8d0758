using CsCheck;
using Redoubt.Control.Postgres;

namespace Redoubt.Control.Tests.Postgres;

public class ParametersFileTests
{
    [Fact]
    public void Any_value_is_read_as_it_was_written_and_sets_no_other_parameter() =>
        Gen.String[Gen.Char["'\\\n\r\t #=$;\"n07aö€"], 0, 20].Sample(value =>
        {
            var (parameters, malformed) = ParametersFile.Read(ParametersFile.Write(new Dictionary<string, string> { ["a.b"] = value }));
            Assert.Empty(malformed);
            Assert.Equal(new("a.b", value), Assert.Single(parameters));
        });

    [Theory]
    [InlineData("Work_Mem 4MB # enough", "4MB")]
    [InlineData("work_mem='1MB'\nWORK_MEM = '#''\\'' # it's odd\r", "#''")]
    [InlineData(@"work_mem = 'K\303\266ln\t\d'", "Köln\td")]
    public void A_file_written_by_hand_is_read_as_PostgreSQL_reads_it(string text, string value) =>
        Assert.Equal(new("work_mem", value), Assert.Single(ParametersFile.Read(text).Parameters));

    [Theory]
    [InlineData("= nonsense")]
    [InlineData("work_mem")]
    [InlineData("work_mem =")]
    [InlineData("search_path = a, b")]
    [InlineData(@"a.b = 'open\'")]
    [InlineData(@"a.b = 'cut\0 off'")]
    public void A_line_that_is_no_parameter_is_named_and_the_others_are_read(string line)
    {
        var (parameters, malformed) = ParametersFile.Read($"# comment\njit = 'off'\n{line}\n");
        Assert.Equal(new("jit", "off"), Assert.Single(parameters));
        Assert.Contains("line 3", Assert.Single(malformed).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_name_cannot_bring_in_another_line() => Assert.Throws<ArgumentException>(() => ParametersFile.Line("jit\n", "off"));
}

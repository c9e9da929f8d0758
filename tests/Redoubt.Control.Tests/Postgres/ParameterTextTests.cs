using System.Text.Json;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;

namespace Redoubt.Control.Tests.Postgres;

public class ParameterTextTests
{
    [Theory]
    [InlineData("""{"work_mem\n": "1MB"}""", "not the name of a parameter")]
    [InlineData("""{"FSync": true}""", "fsync is set by Redoubt: ")]
    [InlineData("""{"WAL_LEVEL": "minimal"}""", "use replica or logical")]
    [InlineData("""{"io_method": "io_uring"}""", "use sync or worker")]
    [InlineData("""{"search_path": ["app"]}""", "neither text")]
    [InlineData("""{"search_path": null}""", "neither text")]
    [InlineData("""{"a.b": "x'\nwork_mem = '77MB"}""", "more than one line")]
    public void What_can_never_be_set_is_rejected_with_the_reason(string parameters, string reason)
    {
        var (good, rejected) = Of(parameters);
        Assert.Empty(good);
        Assert.Contains(reason, Assert.Single(rejected).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Names_are_in_lower_case_and_values_are_text() => Assert.Equal(
        "a.b = 'it''s \\\\d'\njit = 'off'\nrandom_page_cost = '1.10'\nwal_level = 'Logical'\n",
        ParametersFile.Write(Of("""{"Wal_Level": "Logical", "jit": false, "random_page_cost": 1.10, "a.b": "it's \\d"}""").Good));

    private static (IReadOnlyDictionary<string, string> Good, IReadOnlyList<RejectedParameter> Rejected) Of(string json) =>
        ParameterText.Of(new PostgresSpec { Parameters = JsonSerializer.Deserialize<Dictionary<string, JsonElement>>(json) });
}

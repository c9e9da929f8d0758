using System.Text;
using Redoubt.Compute.Access;

namespace Redoubt.Compute.Tests.Access;

/// <summary>The stored forms of a volume's accepted settings, and of what was applied.</summary>
public sealed class AccessFormatTests
{
    private const string Settings = """{"volume":"v","parameters":"a = 1\n","hba":"host all all all reject\n","running":"","format":1}""";
    private const string Applied = """{"format":1,"applied":[{"fact":{"kind":"membership","subject":"r","part":"g"},"value":""}]}""";

    [Fact]
    public void Format_1_of_the_settings_is_read()
    {
        var record = SettingsRecord.Find(File("pg_stat/.settings", Settings));
        Assert.Equal(new SettingsRecord("v", "a = 1\n", "host all all all reject\n", ""), record);
        Assert.Equal(Settings, Encoding.UTF8.GetString(record!.Encode()));
    }

    [Fact]
    public void Format_1_of_what_was_applied_is_read()
    {
        var applied = AppliedFacts.Find(File("pg_stat/.applied", Applied));
        Assert.Equal([new Fact(Fact.Membership, "r", "g")], applied.All);
        Assert.Equal(Applied, Encoding.UTF8.GetString(applied.Encode()));
    }

    [Theory]
    [InlineData("""{"format":2}""")]
    [InlineData("2\n")]
    public void Another_format_is_refused(string contents)
    {
        Assert.Throws<InvalidOperationException>(() => SettingsRecord.Find(File("pg_stat/.settings", contents)));
        Assert.Throws<InvalidOperationException>(() => AppliedFacts.Find(File("pg_stat/.applied", contents)));
    }

    private static (string, ReadOnlyMemory<byte>)[] File(string path, string contents) => [(path, Encoding.UTF8.GetBytes(contents))];
}

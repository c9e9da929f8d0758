using System.Text;
using Redoubt.Compute.Upgrades;
using Redoubt.Local.Toolchain;

namespace Redoubt.Compute.Tests;

public sealed class UpgradeRecordTests
{
    private static readonly string Format1 =
        File.ReadAllText(Path.Combine(RepositoryLayout.Root, "tests", "releases", "upgrade-format-1", "upgrade.json")).TrimEnd();

    [Fact]
    public void Format_1_is_read_and_written() => Assert.Equal(Format1, Encoding.UTF8.GetString(Find(Format1)!.Encode()));

    [Fact]
    public void Another_format_is_not_taken_for_a_finished_upgrade()
    {
        string newer = Format1.Replace("\"format\":1", "\"format\":2", StringComparison.Ordinal);
        var refusal = Assert.Throws<InvalidOperationException>(() => Find(newer));
        Assert.Contains("use the release that wrote it", refusal.Message, StringComparison.Ordinal);
    }

    private static UpgradeRecord? Find(string text) => UpgradeRecord.Find([(UpgradeRecord.Path, Encoding.UTF8.GetBytes(text))]);
}

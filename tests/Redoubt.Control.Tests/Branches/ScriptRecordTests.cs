using System.Text;
using Redoubt.Control.Branches;

namespace Redoubt.Control.Tests.Branches;

/// <summary>The volume's record of the branch scripts that have run.</summary>
public sealed class ScriptRecordTests
{
    private const string StoredPath = "pg_stat/.scripts";
    private const string Format1 = "1\n5f0c2a91\nb7e4d306\n";

    [Fact]
    public void Format_1_opens_and_is_written_unchanged()
    {
        var ids = Read(StoredPath, Format1);
        Assert.Equal(["5f0c2a91", "b7e4d306"], ids);
        Assert.Equal(Format1, Encoding.UTF8.GetString(ScriptRecord.Encode(ids)));
    }

    [Fact]
    public void A_volume_without_the_record_has_run_no_script() => Assert.Empty(Read("pg_stat/pgstat.stat", Format1));

    [Fact]
    public void A_newer_format_is_refused_by_the_name_of_the_file()
    {
        var error = Assert.Throws<InvalidOperationException>(() => Read(StoredPath, "2\n5f0c2a91\n"));
        Assert.Contains(StoredPath, error.Message, StringComparison.Ordinal);
    }

    private static IReadOnlyList<string> Read(string path, string text) => ScriptRecord.Find([(path, Encoding.UTF8.GetBytes(text))]);
}

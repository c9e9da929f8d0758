using System.Text;
using Redoubt.Control.Restores;

namespace Redoubt.Control.Tests;

/// <summary>The restore document has the bytes that earlier releases put into their ConfigMaps.</summary>
public sealed class RestoreDocumentTests
{
    [Fact]
    public void Finished_restore() => AssertForm("""{"volume":"v","done":true}""", RestoreDocument.Finished("v"));

    [Fact]
    public void Restore_from_an_archive() => AssertForm(
        """{"volume":"v","archive":{"url":"s3://b?region=r\u0026credentials=/c","keyFile":null,"base":0,"at":2}}""",
        RestoreDocument.FromArchive("v", new ArchivePoint("s3://b?region=r&credentials=/c", null, 0, 2)));

    [Fact]
    public void Restore_from_a_snapshot() => AssertForm(
        """{"volume":"v","pin":"p","snapshot":"s","segments":["https://a.ns.svc:7400"],"tlsDir":"/t","groups":1}""",
        RestoreDocument.FromSnapshot("v", "p", "s", ["https://a.ns.svc:7400"], "/t", 1));

    [Theory]
    [InlineData("""{"volume":"v"}""")]
    [InlineData("""{"volume":"v","pin":"p","segments":[]}""")]
    public void Document_without_a_source_is_not_usable(string json) =>
        Assert.False(RestoreDocument.Parse(Encoding.UTF8.GetBytes(json)).IsUsable);

    [Theory]
    [InlineData(null)]
    [InlineData("{}")]
    [InlineData("s3://b holds no archive")]
    public void Other_termination_messages_are_no_target(string? message) => Assert.Null(LocatedTarget.TryParse(message));

    private static void AssertForm(string json, RestoreDocument document)
    {
        Assert.Equal(json, document.ToJson());
        var read = RestoreDocument.Parse(Encoding.UTF8.GetBytes(json));
        Assert.True(read.IsUsable);
        Assert.Equal(json, read.ToJson());
    }
}

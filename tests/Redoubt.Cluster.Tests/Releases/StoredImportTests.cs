using System.Text.Json.Nodes;
using Redoubt.Cluster.Tests.Imports;
using Redoubt.Local.Clusters;
using Redoubt.Migration.Logical;

namespace Redoubt.Cluster.Tests.Releases;

/// <summary>An import that a release left in the middle of its cutover is read with all that is needed to end it.</summary>
public sealed class StoredImportTests : IDisposable
{
    private static readonly string Fixture = Path.Combine(ReleaseFixture.Releases, "import-format-1");

    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-import-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact, Quick]
    public void The_order_and_the_status_are_written_as_they_were_read()
    {
        var stored = new ImportFolder(new ClusterPaths(Fixture));
        new ImportFolder(new ClusterPaths(_folder)).Save(stored.Order, uri: null, stored.Status);
        Assert.All(["import-order.json", "import-status.json"], name => Assert.True(JsonNode.DeepEquals(
            JsonNode.Parse(File.ReadAllText(Path.Combine(Fixture, name))), JsonNode.Parse(File.ReadAllText(Path.Combine(_folder, name))))));
    }

    [Theory]
    [InlineData("import-format-1")]
    [InlineData("import-format-2")]
    public async Task A_record_is_written_as_it_was_read_and_a_newer_one_is_refused(string fixture)
    {
        string stored = (await File.ReadAllTextAsync(Path.Combine(ReleaseFixture.Releases, fixture, "pg_global.comment"))).TrimEnd();
        await using var server = await SourceServer.StartAsync();
        await using var session = await server.OpenAsync();
        await server.ExecuteAsync($"COMMENT ON TABLESPACE pg_global IS '{stored}'");
        var record = await ImportRecord.LoadAsync(session, default);

        await server.ExecuteAsync("COMMENT ON TABLESPACE pg_global IS 'redoubt import 3 {}'");
        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => ImportRecord.LoadAsync(session, default));
        Assert.Contains("newer release", refusal.Message, StringComparison.Ordinal);

        await record!.SaveAsync(session, default);
        const string Comment = "SELECT shobj_description(oid, 'pg_tablespace') FROM pg_tablespace WHERE spcname = 'pg_global'";
        Assert.Equal(stored.Replace("import 1 ", "import 2 ", StringComparison.Ordinal), await server.QueryAsync<string>(Comment));
    }
}

using Redoubt.Archive.Stores;
using Redoubt.Cluster.Tests.S3;

namespace Redoubt.Cluster.Tests.ObjectStorage;

/// <summary>Azure URLs, what the client sends, and the answers that Azurite cannot be made to give.</summary>
public sealed class AzureRequestTests : IDisposable
{
    private static readonly CancellationToken None = CancellationToken.None;
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-azure-client-").FullName;

    public AzureRequestTests() => File.WriteAllText(Path.Combine(_folder, "AZURE_STORAGE_KEY"), "a2V5");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory, Quick]
    [InlineData("", "")]
    [InlineData("/", "")]
    [InlineData("/a.b/C", "a.b/C/")]
    [InlineData("/a/branches/", "a/branches/")]
    public void A_URL_names_an_account_in_the_public_cloud(string path, string prefix) => Assert.Equal(
        new AzureLocation("acme", "backups", prefix) { Endpoint = "https://acme.blob.core.windows.net" },
        AzureLocation.Parse($"azure://acme/backups{path}"));

    [Theory, Quick]
    [InlineData("azure://backups", "write azure://account/container")]
    [InlineData("azure://acme:hunter2@acme/backups", "write azure://account/container")]
    [InlineData("azure://acme/backups/../other", "do not end in a dot")]
    [InlineData("azure://acme/backups?region=eu", "'region' is not valid")]
    [InlineData("azure://acme/backups?sig=hunter2", "'sig' is not valid")]
    [InlineData("azure://acme/backups?credentials=hunter2", "credentials=/FOLDER")]
    [InlineData("azure://acme/backups?endpoint=https://127.0.0.1/?sig=hunter2", "without a query")]
    [InlineData("azure://acme/backups?endpoint=https://u:hunter2@127.0.0.1/acme", "or a login")]
    [InlineData("azure://acme/backups?hunter2==", "a parameter is not valid")]
    public void Any_other_URL_is_refused_without_its_secrets(string url, string advice)
    {
        string message = Assert.Throws<FormatException>(() => AzureLocation.Parse(url)).Message;
        Assert.Contains(advice, message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", message, StringComparison.Ordinal);
    }

    [Theory, Quick]
    [InlineData("127.0.0.1", "")]
    [InlineData("localhost", "/acme")]
    public async Task An_endpoint_that_would_lead_into_another_container_gets_no_request(string host, string path)
    {
        using var server = new ScriptedServer((_, stream) => ScriptedServer.WriteAsync(stream, "", 201));
        string endpoint = $"http://{host}:{new Uri(server.Endpoint).Port}{path}";
        using var store = ObjectStores.Open($"{Azurite.Place}?endpoint={endpoint}&credentials={_folder}");
        Assert.Contains("path is wrong", await FailureAsync(store.PutAsync("a/b", default, None)), StringComparison.Ordinal);
        Assert.Empty(server.Requests);
    }

    [Fact, Quick]
    public async Task An_upload_has_its_checksum_and_is_repeated_once_if_the_store_is_busy()
    {
        using var server = new ScriptedServer(
            (_, stream) => ScriptedServer.WriteAsync(stream, "", 503, header: "x-ms-error-code: ServerBusy"));
        using var store = Open(server);
        Assert.EndsWith("(ServerBusy)", await FailureAsync(store.PutAsync("a", "abc"u8.ToArray(), None)), StringComparison.Ordinal);
        Assert.Equal(2, server.Requests.Count(sent => sent.Contains("Content-MD5: kAFQmDzST7DWlj99KOF/cg==", StringComparison.Ordinal)));
    }

    [Fact, Quick]
    public async Task A_listing_starts_on_the_server_and_goes_on_after_an_empty_page()
    {
        using var server = new ScriptedServer((request, stream) => ScriptedServer.WriteAsync(
            stream,
            request.Contains("marker=more", StringComparison.Ordinal)
                ? "<EnumerationResults><Blobs><Blob><Name>b</Name><Properties><Etag>1</Etag></Properties></Blob></Blobs>"
                    + "</EnumerationResults>"
                : "<EnumerationResults><Blobs/><NextMarker>more</NextMarker></EnumerationResults>"));
        using var store = Open(server);
        Assert.Equal("b", (await store.ListAsync("", "a", None).SingleAsync()).Name);
        Assert.Contains("startFrom=a", server.Requests.First(), StringComparison.Ordinal);
    }

    [Theory, Quick]
    [InlineData(200, "no XML")]
    [InlineData(200, "<html/>")]
    [InlineData(404, "<html/>")]
    public async Task An_answer_of_another_kind_of_server_is_an_error(int status, string body)
    {
        using var server = new ScriptedServer((_, stream) => ScriptedServer.WriteAsync(stream, body, status));
        using var store = Open(server);
        await FailureAsync(store.FoldersAsync(None));
        await FailureAsync(store.ListAsync("", "", None).CountAsync().AsTask());
        await FailureAsync(store.DeleteAsync("a", None));
    }

    [Fact, Quick]
    public async Task A_body_that_breaks_off_is_completed()
    {
        using var server = new ScriptedServer((request, stream) => request.Contains("bytes=3-", StringComparison.Ordinal)
            ? ScriptedServer.WriteAsync(stream, "le", 206)
            : ScriptedServer.WriteAsync(stream, "who", missing: 2, header: "ETag: \"1\""));
        using var store = Open(server);
        Assert.Equal("whole"u8.ToArray(), (await store.GetAsync("a", null, None))?.ToArray());
        Assert.Contains("If-Match: \"1\"", server.Requests.Last(), StringComparison.Ordinal);
    }

    [Fact, Quick]
    public async Task A_body_that_stalls_fails()
    {
        using var server = new ScriptedServer(async (_, stream) =>
        {
            await ScriptedServer.WriteAsync(stream, "0123456789", missing: 90);
            await stream.CopyToAsync(Stream.Null);
        });
        using var store = Open(server, stallSeconds: 0.5);
        await Wait.UntilAsync("a request to reach the server in time", async () =>
        {
            Assert.Equal($"{Azurite.Place}/a: the store stopped answering", await FailureAsync(store.GetAsync("a", null, None)));
            return !server.Requests.IsEmpty;
        });
    }

    private static async Task<string> FailureAsync(Task request) => (await Assert.ThrowsAsync<ObjectStoreException>(() => request)).Message;

    private AzureStore Open(ScriptedServer server, double stallSeconds = 30) =>
        new(AzureLocation.Parse($"{Azurite.Place}?endpoint={server.Endpoint}/acme&credentials={_folder}"))
        {
            StallTimeout = TimeSpan.FromSeconds(stallSeconds),
        };
}

using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text;
using System.Xml.Linq;
using Redoubt.Local.Children;

namespace Redoubt.Tools.Bench.Archiving;

/// <summary>
/// An S3 endpoint on loopback that answers every request after a fixed delay, lists 1,000 names a page, and counts requests. All
/// buckets show the same objects: the bucket only tells whose request it is. A real server would take the CPU time that is measured.
/// </summary>
internal sealed class DelayedS3 : IAsyncDisposable
{
    private const int PageLength = 1000;
    private static readonly XNamespace S3 = "http://s3.amazonaws.com/doc/2006-03-01/";
    private readonly HttpListener _listener = new();
    private readonly ConcurrentDictionary<string, long> _requests = [];
    private readonly string _keys = Directory.CreateTempSubdirectory("redoubt-bench-keys-").FullName;
    private readonly string _endpoint = string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{FreePorts.Take(1)[0]}");
    private readonly TimeSpan _delay;
    private readonly Task _serving;

    public DelayedS3(TimeSpan delay)
    {
        _delay = delay;
        File.WriteAllText(Path.Combine(_keys, "AWS_ACCESS_KEY_ID"), "bench");
        File.WriteAllText(Path.Combine(_keys, "AWS_SECRET_ACCESS_KEY"), "bench");
        _listener.Prefixes.Add(_endpoint + "/");
        _listener.Start();
        _serving = ServeAsync();
    }

    public MemoryStore Objects { get; } = new();

    /// <summary>The archive's URL for one client.</summary>
    public string UrlFor(string bucket) => $"s3://{bucket}?endpoint={_endpoint}&region=us-east-1&credentials={_keys}";

    /// <summary>Requests that the client with this bucket has made.</summary>
    public long RequestsOf(string bucket) => _requests.GetValueOrDefault(bucket);

    public async ValueTask DisposeAsync()
    {
        _listener.Close();
        await _serving;
        Directory.Delete(_keys, recursive: true);
    }

    private async Task ServeAsync()
    {
        try
        {
            while (true)
            {
                _ = AnswerAsync(await _listener.GetContextAsync());
            }
        }
        catch (Exception e) when (e is HttpListenerException or ObjectDisposedException or InvalidOperationException)
        {
            // DisposeAsync has closed the listener.
        }
    }

    private async Task AnswerAsync(HttpListenerContext context)
    {
        try
        {
            string[] path = Uri.UnescapeDataString(context.Request.Url!.AbsolutePath).Split('/', 3);
            _requests.AddOrUpdate(path[1], 1, (_, count) => count + 1);
            await Task.Delay(_delay);
            var (status, body) = await DoAsync(context.Request, path.Length > 2 ? path[2] : "");
            context.Response.StatusCode = (int)status;
            context.Response.ContentLength64 = body.Count;
            await context.Response.OutputStream.WriteAsync(body);
            context.Response.Close();
        }
        catch (Exception e) when (e is HttpListenerException or IOException or ObjectDisposedException)
        {
            // The client has gone.
            context.Response.Abort();
        }
    }

    private async Task<(HttpStatusCode Status, ArraySegment<byte> Body)> DoAsync(HttpListenerRequest request, string name)
    {
        switch (request.HttpMethod)
        {
            case "GET" when name.Length == 0:
                return (HttpStatusCode.OK, BytesOf(List(request)));
            case "GET":
                return await Objects.GetAsync(name, null, default) is { } found ? (HttpStatusCode.OK, found)
                    : (HttpStatusCode.NotFound, BytesOf(new XElement("Error", new XElement("Code", "NoSuchKey"))));
            case "PUT":
                byte[] contents = new byte[request.ContentLength64];
                await request.InputStream.ReadExactlyAsync(contents);
                await Objects.PutAsync(name, contents, default);
                return (HttpStatusCode.OK, ArraySegment<byte>.Empty);
            case "DELETE":
                await Objects.DeleteAsync(name, default);
                return (HttpStatusCode.NoContent, ArraySegment<byte>.Empty);
            default:
                return (HttpStatusCode.NotImplemented, ArraySegment<byte>.Empty);
        }
    }

    private XElement List(HttpListenerRequest request)
    {
        string prefix = request.QueryString["prefix"] ?? "";
        if (request.QueryString["delimiter"] is not null)
        {
            return Element(
                "ListBucketResult",
                Element("IsTruncated", false),
                Objects.Folders(prefix).Select(folder => Element("CommonPrefixes", Element("Prefix", $"{prefix}{folder}/"))));
        }

        string after = request.QueryString["continuation-token"] ?? request.QueryString["start-after"] ?? "";
        var found = Objects.List(prefix, after, PageLength + 1);
        return Element(
            "ListBucketResult",
            Element("IsTruncated", found.Count > PageLength),
            found.Count > PageLength ? Element("NextContinuationToken", found[PageLength - 1].Name) : null,
            found.Take(PageLength).Select(o => Element(
                "Contents", Element("Key", o.Name), Element("Size", o.Length), Element("LastModified", o.Written.UtcDateTime))));
    }

    private static XElement Element(string name, params object?[] contents) => new(S3 + name, contents);

    private static byte[] BytesOf(XElement document) => Encoding.UTF8.GetBytes(document.ToString(SaveOptions.DisableFormatting));
}

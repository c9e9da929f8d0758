using System.Collections.Concurrent;
using System.Net;
using Google.Protobuf;
using Redoubt.Local.Children;

namespace Redoubt.Compute.Tests.Traces;

/// <summary>Receives OTLP over HTTP on loopback. The field numbers are those of opentelemetry/proto/trace/v1/trace.proto.</summary>
internal sealed class OtlpCollector : IDisposable
{
    private readonly string _endpoint = $"http://127.0.0.1:{FreePorts.Take(1)[0]}";
    private readonly HttpListener _listener = new();

    public OtlpCollector()
    {
        _listener.Prefixes.Add(_endpoint + "/");
        _listener.Start();
        _ = ReceiveAsync();
    }

    public ConcurrentQueue<ExportedSpan> Spans { get; } = new();

    /// <summary>The variables that make a process export here.</summary>
    public Dictionary<string, string> Settings(string sampler, string ratio) => new()
    {
        ["OTEL_EXPORTER_OTLP_ENDPOINT"] = _endpoint,
        ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
        ["OTEL_BSP_SCHEDULE_DELAY"] = "100",
        ["OTEL_TRACES_SAMPLER"] = sampler,
        ["OTEL_TRACES_SAMPLER_ARG"] = ratio,
    };

    public void Dispose() => _listener.Close();

    private static ILookup<int, object> Fields(object message)
    {
        List<(int Number, object Value)> fields = [];
        using var input = new CodedInputStream((byte[])message);
        for (uint tag; (tag = input.ReadTag()) != 0;)
        {
            fields.Add((WireFormat.GetTagFieldNumber(tag), WireFormat.GetTagWireType(tag) switch
            {
                WireFormat.WireType.Varint => input.ReadInt64(),
                WireFormat.WireType.Fixed64 => input.ReadFixed64(),
                WireFormat.WireType.Fixed32 => input.ReadFixed32(),
                _ => input.ReadBytes().ToByteArray(),
            }));
        }

        return fields.ToLookup(field => field.Number, field => field.Value);
    }

    private static string Text(IEnumerable<object> field) => System.Text.Encoding.UTF8.GetString((byte[])field.Single());

    private static string Hex(IEnumerable<object> field) => Convert.ToHexString((byte[]?)field.SingleOrDefault() ?? []);

    private static ILookup<int, object>? Attribute(IEnumerable<object> attributes, string key) =>
        attributes.Select(Fields).Where(pair => Text(pair[1]) == key).Select(pair => Fields(pair[2].Single())).SingleOrDefault();

    private async Task ReceiveAsync()
    {
        while (_listener.IsListening)
        {
            var context = await _listener.GetContextAsync();
            using var body = new MemoryStream();
            await context.Request.InputStream.CopyToAsync(body);
            context.Response.Close();
            foreach (var resource in Fields(body.ToArray())[1].Select(Fields))
            {
                string instance = Text(Attribute(Fields(resource[1].Single())[1], "service.instance.id")![1]).Split('/')[^1];
                foreach (var span in resource[2].SelectMany(scope => Fields(scope)[2]).Select(Fields))
                {
                    long xid = (long?)Attribute(span[9], "redoubt.xid")?[3].Single() ?? 0;
                    Spans.Enqueue(new ExportedSpan(
                        instance, Text(span[5]), Hex(span[1]), Hex(span[2]), Hex(span[4]), xid, (ulong)span[7].Single(),
                        (ulong)span[8].Single(), [.. span[13].Select(link => Hex(Fields(link)[2]))]));
                }
            }
        }
    }
}

using System.Text;
using System.Text.Json;

namespace Redoubt.History.Undo;

/// <summary>Writes text of any length as one JSON string, which <see cref="End"/> closes.</summary>
internal sealed class JsonStringWriter(Utf8JsonWriter json) : TextWriter
{
    public override Encoding Encoding => Encoding.UTF8;

    public override void Write(char value) => json.WriteStringValueSegment([value], isFinalSegment: false);

    public override Task WriteAsync(string? value) => WriteAsync(value.AsMemory());

    public override Task WriteAsync(ReadOnlyMemory<char> buffer, CancellationToken cancellationToken = default)
    {
        json.WriteStringValueSegment(buffer.Span, isFinalSegment: false);
        return json.FlushAsync(cancellationToken);
    }

    public void End() => json.WriteStringValueSegment("", isFinalSegment: true);
}

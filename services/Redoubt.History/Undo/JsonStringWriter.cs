using System.Text;
using System.Text.Json;

namespace Redoubt.History.Undo;

/// <summary>Writes text of any length as one JSON string, which <see cref="End"/> closes.</summary>
internal sealed class JsonStringWriter(Utf8JsonWriter json) : TextWriter
{
    public override Encoding Encoding => Encoding.UTF8;

    public override void Write(char value) => json.WriteStringValueSegment([value], isFinalSegment: false);

    public override Task WriteAsync(string? value)
    {
        json.WriteStringValueSegment(value, isFinalSegment: false);
        return json.FlushAsync();
    }

    public void End() => json.WriteStringValueSegment("", isFinalSegment: true);
}

using System.Buffers;
using System.Text.Json;

namespace Redoubt.Streaming.Sinks;

/// <summary>
/// Writes committed.json, which tells consumers how many bytes of each event file are committed. The file is replaced after each commit is
/// durable, and is not synced: it may be behind the state file, but never ahead.
/// </summary>
internal sealed class CommittedLengths(string folder)
{
    public const string FileName = "committed.json";

    private readonly string _path = Path.Combine(folder, FileName);
    private readonly string _staged = Path.Combine(folder, ".redoubt-committed.new");
    private readonly ArrayBufferWriter<byte> _bytes = new();

    public bool Exists => Path.Exists(_path);

    public void Write(Dictionary<string, FolderFile> files)
    {
        _bytes.ResetWrittenCount();
        using (var json = new Utf8JsonWriter(_bytes, new JsonWriterOptions { Indented = true }))
        {
            json.WriteStartObject();
            foreach (var (topic, file) in files)
            {
                json.WriteNumber(topic + FolderSink.Extension, file.Length);
            }

            json.WriteEndObject();
        }

        _bytes.Write("\n"u8);
        File.WriteAllBytes(_staged, _bytes.WrittenSpan);
        File.Move(_staged, _path, overwrite: true);
    }

    /// <summary>Whether the file lists lines that the state file does not have.</summary>
    public bool IsAheadOf(Dictionary<string, FolderFile> files)
    {
        try
        {
            using var listed = JsonDocument.Parse(File.ReadAllBytes(_path));
            return listed.RootElement.EnumerateObject()
                .Any(f => f.Value.GetInt64() > files.GetValueOrDefault(Path.GetFileNameWithoutExtension(f.Name)).Length);
        }
        catch (Exception e) when (e is FileNotFoundException or JsonException or InvalidOperationException or FormatException)
        {
            // A power failure can leave the file empty.
            return false;
        }
    }
}

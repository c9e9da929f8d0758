using System.Text;
using System.Text.Json;

namespace Redoubt.Cluster.Tests.Streams;

/// <summary>A consumer of a stream's folder: it reads each file up to the length in <c>committed.json</c>, and each line once.</summary>
internal sealed class EventFolder(string folder)
{
    private const string Extension = ".jsonl";
    private readonly Dictionary<string, long> _read = [];

    /// <summary>The committed bytes of each topic.</summary>
    public Dictionary<string, long> Committed()
    {
        string path = Path.Combine(folder, "committed.json");
        if (!File.Exists(path))
        {
            return [];
        }

        using var file = Open(path);
        return JsonSerializer.Deserialize<Dictionary<string, long>>(file)!.ToDictionary(p => p.Key[..^Extension.Length], p => p.Value);
    }

    /// <summary>The topic's committed events that this consumer has not read yet.</summary>
    public IEnumerable<JsonElement> ReadNew(string topic)
    {
        long from = _read.GetValueOrDefault(topic), to = Committed().GetValueOrDefault(topic);
        Assert.True(to >= from, $"{topic} had {from} committed bytes, and has {to} now");
        if (to == from)
        {
            yield break;
        }

        using var file = Open(Path.Combine(folder, topic + Extension));
        file.Position = from;
        using var lines = new StreamReader(file);
        while (from < to)
        {
            string line = lines.ReadLine() ?? throw new InvalidDataException($"{topic} ends at {from} of {to} committed bytes");
            from += Encoding.UTF8.GetByteCount(line) + 1;
            yield return JsonElement.Parse(line);
        }

        Assert.True(from == to, $"The committed length {to} of {topic} is inside a line");
        _read[topic] = to;
    }

    /// <summary>For a stream at rest: a consumer that knows nothing of <c>committed.json</c> sees the same.</summary>
    public void AssertNothingUncommitted()
    {
        var committed = Committed();
        Assert.All(Directory.GetFiles(folder, "*" + Extension), file =>
            Assert.Equal(committed.GetValueOrDefault(Path.GetFileNameWithoutExtension(file)), new FileInfo(file).Length));
    }

    private static FileStream Open(string path) => new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
}

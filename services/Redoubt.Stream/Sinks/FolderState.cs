using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Microsoft.Win32.SafeHandles;
using Redoubt.Control.Streams;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Streaming.Sinks;

/// <summary>
/// A folder's state file. Each line is the CRC-32C of a JSON object in hex, a space and that object. The first line has the format, the
/// stream and the whole state; each later one has what a commit changed, so a commit costs one small append however many topics there are.
/// </summary>
internal sealed class FolderState(string folder, Guid stream, Action<FolderStep>? reached) : IDisposable
{
    public const string FileName = ".redoubt-state";

    private const int Format = 1;
    private const int ChecksumBytes = 9;
    private const int LeastGrowthBytes = 1 << 20;

    private readonly string _path = Path.Combine(folder, FileName);
    private SafeFileHandle? _file;
    private long _length;
    private long _rewriteAt;

    /// <summary>The committed files, by topic.</summary>
    public Dictionary<string, FolderFile> Files { get; } = new(StringComparer.Ordinal);

    public Dictionary<string, byte[]> Values { get; } = new(StringComparer.Ordinal);

    /// <summary>Reads the file and changes nothing; false when there is none.</summary>
    /// <exception cref="StreamException">It is damaged, or another stream's.</exception>
    public bool Load()
    {
        ReadOnlyMemory<byte> rest;
        try
        {
            rest = File.ReadAllBytes(_path);
        }
        catch (FileNotFoundException)
        {
            return false;
        }

        for (bool isFirst = true; isFirst || !rest.IsEmpty; isFirst = false)
        {
            int end = rest.Span.IndexOf((byte)'\n');
            if (end < 0 || !IsIntact(rest.Span[..end]))
            {
                // A crash can tear only the last append.
                bool isLastAppend = !isFirst && (end < 0 || end == rest.Length - 1);
                if (!isLastAppend)
                {
                    throw Lost("is damaged");
                }

                break;
            }

            using var line = JsonDocument.Parse(rest[ChecksumBytes..end]);
            if (isFirst)
            {
                CheckOwner(line.RootElement);
            }

            Apply(
                line.RootElement.GetProperty("files").EnumerateObject()
                    .ToDictionary(f => f.Name, f => new FolderFile(f.Value[0].GetInt64(), f.Value[1].GetUInt32())),
                line.RootElement.GetProperty("state").EnumerateObject().ToDictionary(v => v.Name, v => v.Value.GetBytesFromBase64()));
            rest = rest[(end + 1)..];
        }

        return true;
    }

    /// <summary>Makes a commit durable.</summary>
    public void Commit(Dictionary<string, FolderFile> files, IReadOnlyDictionary<string, byte[]> values)
    {
        Apply(files, values);
        if (_file is null || _length > _rewriteAt)
        {
            Rewrite();
            return;
        }

        byte[] line = Line(files, values, isFirst: false);
        RandomAccess.Write(_file, line, _length);
        NativeIo.DataSync(_file);
        _length += line.Length;
    }

    /// <summary>Replaces the file with one durable line.</summary>
    public void Rewrite()
    {
        byte[] line = Line(Files, Values, isFirst: true);
        string staged = _path + ".new";
        _file?.Dispose();
        _file = File.OpenHandle(staged, FileMode.Create, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        RandomAccess.Write(_file, line, 0);
        NativeIo.DataSync(_file);
        reached?.Invoke(FolderStep.StateStaged);
        File.Move(staged, _path, overwrite: true);
        NativeIo.SyncDirectory(folder);
        _length = line.Length;
        _rewriteAt = (3 * _length) + LeastGrowthBytes;
    }

    /// <exception cref="StreamException">The file that commits go to is no longer the folder's.</exception>
    public void CheckInPlace()
    {
        if (_file is null)
        {
            return;
        }

        try
        {
            using var named = File.OpenHandle(_path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            if (NativeFile.Identity(named) != NativeFile.Identity(_file) || RandomAccess.GetLength(named) != _length)
            {
                throw Lost("was replaced or changed");
            }
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw Lost("was deleted");
        }
    }

    public StreamException Lost(string how) => new(
        StreamReasons.PositionLost,
        $"The state file '{_path}' {how}: restore the folder, or create the stream again with an empty folder.");

    public void Dispose() => _file?.Dispose();

    private static bool IsIntact(ReadOnlySpan<byte> line) => line.Length > ChecksumBytes
        && uint.TryParse(line[..(ChecksumBytes - 1)], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out uint checksum)
        && checksum == Crc32C.Compute(line[ChecksumBytes..]);

    private void CheckOwner(JsonElement first)
    {
        int format = first.GetProperty("format").GetInt32();
        if (format != Format)
        {
            throw new StreamException(
                StreamReasons.DestinationRefused, $"The state file '{_path}' has format {format}: run the release that wrote it.");
        }

        var owner = first.GetProperty("stream").GetGuid();
        if (owner != stream)
        {
            throw new StreamException(
                StreamReasons.DestinationRefused,
                $"The folder '{folder}' holds the events of another stream, or of a deleted one: choose another folder, or remove it.")
            {
                DestinationOwner = owner,
            };
        }
    }

    private void Apply(Dictionary<string, FolderFile> files, IReadOnlyDictionary<string, byte[]> values)
    {
        foreach (var (topic, file) in files)
        {
            Files[topic] = file;
        }

        foreach (var (key, value) in values)
        {
            if (value.Length == 0)
            {
                Values.Remove(key);
            }
            else
            {
                Values[key] = [.. value];
            }
        }
    }

    private byte[] Line(Dictionary<string, FolderFile> files, IReadOnlyDictionary<string, byte[]> values, bool isFirst)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartObject();
            if (isFirst)
            {
                json.WriteNumber("format", Format);
                json.WriteString("stream", stream);
            }

            json.WriteStartObject("files");
            foreach (var (topic, file) in files)
            {
                json.WriteStartArray(topic);
                json.WriteNumberValue(file.Length);
                json.WriteNumberValue(file.Tail);
                json.WriteEndArray();
            }

            json.WriteEndObject();
            json.WriteStartObject("state");
            foreach (var (key, value) in values)
            {
                json.WriteBase64String(key, value);
            }

            json.WriteEndObject();
            json.WriteEndObject();
        }

        string checksum = Crc32C.Compute(bytes.WrittenSpan).ToString("x8", CultureInfo.InvariantCulture);
        return [.. Encoding.ASCII.GetBytes(checksum), (byte)' ', .. bytes.WrittenSpan, (byte)'\n'];
    }
}

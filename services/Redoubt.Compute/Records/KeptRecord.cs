using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Redoubt.Compute.Records;

/// <summary>Reads the records that the agent keeps among a volume's small files (<see cref="Wal.KeptFile"/>).</summary>
internal static class KeptRecord
{
    /// <summary>Reads a record in JSON; null when there is none.</summary>
    /// <param name="isKnown">Checks the record's format number.</param>
    /// <exception cref="InvalidOperationException">It is damaged, or of a newer release.</exception>
    public static T? Find<T>(
        IEnumerable<(string Path, ReadOnlyMemory<byte> Contents)> files, string path, JsonTypeInfo<T> type, Func<T, bool> isKnown)
        where T : class
    {
        var contents = files.FirstOrDefault(file => file.Path == path).Contents;
        if (contents.IsEmpty)
        {
            return null;
        }

        try
        {
            var record = JsonSerializer.Deserialize(contents.Span, type);
            return record is not null && isKnown(record) ? record : throw Unknown(path);
        }
        catch (JsonException e)
        {
            throw Unknown(path, e);
        }
    }

    public static InvalidOperationException Unknown(string path, Exception? cause = null) =>
        new($"The volume's {path} has a format that this release does not know; use the release that wrote it.", cause);
}

using System.Globalization;
using Google.Protobuf;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;
using Redoubt.Wal;

namespace Redoubt.Storage.Snapshots;

/// <summary>
/// Stores the pins of a segment file of format 7 in a file beside it, as length-prefixed <c>Pin</c> messages. The last message of an id
/// wins. The segment file records the valid length, so both files change atomically, and a change costs the same with a thousand pins
/// as with one. Not thread-safe.
/// </summary>
internal sealed class PinFile
{
    private const string Extension = ".pins";

    /// <summary>The file is rewritten when its messages outnumber twice the pins by this many.</summary>
    private const int SpareMessages = 64;

    private List<SnapshotPin> _pins = [];
    private int _messages;
    private int _lastNumber;
    private bool _mustRewrite;

    /// <summary>The file and length that the segment file names; null if no pins were ever stored.</summary>
    public Extent? Stored { get; private set; }

    /// <exception cref="LogFormatException">It is damaged or missing.</exception>
    public List<SnapshotPin> Read(IDisk disk, string folder, Extent extent)
    {
        byte[] bytes = Valid(disk, folder, extent) ?? throw new LogFormatException(
            $"{PathOf(folder, extent.Number)} is damaged or missing; delete the whole folder to rebuild this copy from its peers.");
        var pins = new OrderedDictionary<string, SnapshotPin>();
        using var input = new CodedInputStream(bytes, 0, extent.Length);
        for (_messages = 0; !input.IsAtEnd; _messages++)
        {
            var pin = new Pin();
            input.ReadMessage(pin);
            pins[pin.Id] = SnapshotPin.Of(pin);
        }

        Stored = extent;
        _lastNumber = extent.Number;
        return _pins = [.. pins.Values];
    }

    /// <summary>Checks that the file on disk is intact. If it is not, the next write makes a new file.</summary>
    public bool IsOn(IDisk disk, string folder)
    {
        bool isOn = Stored is null || Valid(disk, folder, Stored) is not null;
        _mustRewrite |= !isOn;
        return isOn;
    }

    /// <summary>Writes the changed pins durably, and then has the segment file replaced.</summary>
    /// <param name="pins">All pins. One that has not changed must be the same object at the same position.</param>
    /// <param name="commit">Durably writes a segment file that names the given extent.</param>
    public void Write(IDisk disk, string folder, List<SnapshotPin> pins, Action<Extent?> commit)
    {
        if ((Stored is null && pins.Count == 0) || (ReferenceEquals(pins, _pins) && !_mustRewrite))
        {
            commit(Stored);
            return;
        }

        bool appends = Stored is not null && !_mustRewrite && _messages < (2 * pins.Count) + SpareMessages
            && pins.Count >= _pins.Count && _pins.Index().All(p => pins[p.Index].Id == p.Item.Id);
        List<SnapshotPin> written = [.. pins.Where((pin, i) => !appends || i >= _pins.Count || !ReferenceEquals(pin, _pins[i]))];

        // After a failure the disk may hold either segment file: what one of them names must stay as it is.
        _mustRewrite = true;
        var extent = Append(disk, folder, appends ? Stored! : new Extent(++_lastNumber, 0, Crc32C.Compute([])), written);
        commit(extent);
        Stored = extent;
        _pins = pins;
        _messages = (appends ? _messages : 0) + written.Count;
        _mustRewrite = false;
        if (!appends)
        {
            RemoveOthers(disk, folder, extent.Number);
        }
    }

    private static Extent Append(IDisk disk, string folder, Extent valid, List<SnapshotPin> pins)
    {
        using var messages = new MemoryStream();
        using (var output = new CodedOutputStream(messages, leaveOpen: true))
        {
            pins.ForEach(pin => output.WriteMessage(pin.ToMessage()));
        }

        var bytes = messages.GetBuffer().AsSpan(0, (int)messages.Length);
        disk.ExpectFile(bytes.Length);
        using (var file = disk.Open(PathOf(folder, valid.Number), create: valid.Length == 0))
        {
            file.Write(bytes, valid.Length);
            file.Sync();
        }

        if (valid.Length == 0)
        {
            disk.SyncFolder(folder);
        }

        return new Extent(valid.Number, valid.Length + bytes.Length, Crc32C.Finish(Crc32C.Append(~valid.Crc, bytes)));
    }

    private static void RemoveOthers(IDisk disk, string folder, int number)
    {
        try
        {
            foreach (string path in disk.Files(folder, Extension).Where(path => path != PathOf(folder, number)))
            {
                disk.Delete(path);
            }
        }
        catch (IOException)
        {
            // The change is durable and must take effect, so this is no error. The next rewrite removes the old files.
        }
    }

    private static byte[]? Valid(IDisk disk, string folder, Extent extent)
    {
        string path = PathOf(folder, extent.Number);
        byte[] bytes = disk.FileExists(path) ? disk.ReadAll(path) : [];
        return bytes.Length >= extent.Length && Crc32C.Compute(bytes.AsSpan(0, extent.Length)) == extent.Crc ? bytes : null;
    }

    private static string PathOf(string folder, int number) =>
        Path.Combine(folder, string.Create(CultureInfo.InvariantCulture, $"segment-{number}{Extension}"));

    /// <summary>The valid part of a file of pins.</summary>
    internal sealed record Extent(int Number, int Length, uint Crc);
}

using System.Buffers.Binary;
using Redoubt.Storage.Disks;
using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>Stores summaries in files. They are a cache, so nothing is synced, and a corrupt file counts as missing.</summary>
/// <remarks>Little-endian: magic <c>RED_SUM1</c>, u32 length and u32 CRC-32C of each <see cref="SummarySection"/>, the sections.</remarks>
internal sealed class SummaryFiles(IDisk disk, string folder)
{
    private const string Extension = ".summary";
    private const int Sections = 4;
    private const int HeaderLength = 8 + (8 * Sections);

    private static ReadOnlySpan<byte> Magic => "RED_SUM1"u8;

    /// <summary>The heads of all good files, in the order of their ranges. Other files are deleted.</summary>
    public List<Summary> Load()
    {
        var heads = new List<Summary>();
        foreach (string path in disk.FolderExists(folder) ? disk.Files(folder, Extension) : [])
        {
            if (Read(path, SummarySection.Head) is { } bytes && Summary.Read(bytes) is var head && PathOf(head) == path
                && (heads.Count == 0 || heads[^1].To <= head.From))
            {
                heads.Add(head);
            }
            else
            {
                Delete(path);
            }
        }

        return heads;
    }

    /// <returns>False if the file could not be written.</returns>
    public bool TryWrite(Summary summary, byte[][] sections)
    {
        var bytes = new byte[HeaderLength + sections.Sum(section => section.Length)];
        Magic.CopyTo(bytes);
        for (int i = 0, at = HeaderLength; i < Sections; at += sections[i++].Length)
        {
            BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(8 + (8 * i)), sections[i].Length);
            BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(12 + (8 * i)), Crc32C.Compute(sections[i]));
            sections[i].CopyTo(bytes, at);
        }

        try
        {
            disk.CreateFolder(folder);
            disk.WriteAll(PathOf(summary), bytes);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Delete(summary);
            return false;
        }
    }

    /// <returns>Null: the file is missing or corrupt.</returns>
    public byte[]? Read(Summary summary, SummarySection section) => Read(PathOf(summary), section);

    public bool Exists(Summary summary) => disk.FileExists(PathOf(summary));

    public void Delete(Summary summary) => Delete(PathOf(summary));

    private static bool Fill(IDiskFile file, Span<byte> bytes, long at)
    {
        for (int read; bytes.Length > 0 && (read = file.Read(bytes, at)) > 0; at += read)
        {
            bytes = bytes[read..];
        }

        return bytes.Length == 0;
    }

    private string PathOf(Summary summary) => Path.Combine(folder, $"{summary.From:x16}-{summary.To:x16}{Extension}");

    private byte[]? Read(string path, SummarySection section)
    {
        try
        {
            using var file = disk.Open(path, create: false);
            Span<byte> header = stackalloc byte[HeaderLength];
            if (!Fill(file, header, 0) || !header.StartsWith(Magic))
            {
                return null;
            }

            long start = 0, length = 0, end = HeaderLength;
            for (int i = 0; i < Sections; i++)
            {
                uint own = BinaryPrimitives.ReadUInt32LittleEndian(header[(8 + (8 * i))..]);
                (start, length, end) = i == (int)section ? (end, own, end + own) : (start, length, end + own);
            }

            byte[]? bytes = end == file.Length ? GC.AllocateUninitializedArray<byte>((int)length) : null;
            uint crc = BinaryPrimitives.ReadUInt32LittleEndian(header[(12 + (8 * (int)section))..]);
            return bytes is not null && Fill(file, bytes, start) && Crc32C.Compute(bytes) == crc ? bytes : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private void Delete(string path)
    {
        try
        {
            disk.Delete(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The next start tries again.
        }
    }
}

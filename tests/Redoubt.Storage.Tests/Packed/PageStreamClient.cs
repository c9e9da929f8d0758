using System.Buffers.Binary;
using System.Text;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Packed;

/// <summary>A compute's end of a page stream.</summary>
internal sealed class PageStreamClient : IDisposable
{
    private readonly WaitingStream _stream;
    private readonly ulong _epoch;
    private uint _number;

    public PageStreamClient(TestVolume volume, int copy, ulong epoch)
    {
        _epoch = epoch;
        _stream = new WaitingStream(RawStream.Connect(volume.Server(copy).GrpcEndpoint.Port));
        _stream.Write(new StreamHello(PageStream.Magic, volume.Volume, 0, epoch).Encode());
    }

    /// <summary>False: it asks as a compute of release 0.4.0 does.</summary>
    public bool TakesDiskWait { get; set; }

    /// <summary>Of the last reply (ms).</summary>
    public double DiskWait { get; private set; }

    /// <summary>The pages of a packed reply as they were sent.</summary>
    public static List<byte[]> Split(ReadOnlySpan<byte> reply)
    {
        var pages = new List<byte[]>();
        while (!reply.IsEmpty)
        {
            int length = BinaryPrimitives.ReadUInt16LittleEndian(reply);
            pages.Add(reply.Slice(PageStream.PackedPrefixLength, length).ToArray());
            reply = reply[(PageStream.PackedPrefixLength + length)..];
        }

        return pages;
    }

    public static byte[] Unpack(byte[] packed)
    {
        byte[] page = new byte[PageRedo.PageSize];
        Assert.True(packed.Length == 0 || PackedPage.TryUnpack(packed, page));
        return page;
    }

    /// <summary>Requests that ask for all these pages: as runs, as runs with gaps, and twice so that no page follows another.</summary>
    public static IEnumerable<PageKey[]> WaysToAsk(IReadOnlyCollection<PageKey> sorted) =>
        new[] { sorted, sorted.Where((_, i) => i % 5 != 2), sorted.Reverse(), sorted.Reverse() }
            .SelectMany(keys => keys.Chunk(PageStream.MaxPages));

    /// <summary>However they are asked for, packed pages are those of a plain reply.</summary>
    public void AssertPackedEqualsPlain(ulong at, IReadOnlyCollection<PageKey> sorted)
    {
        foreach (var keys in WaysToAsk(sorted))
        {
            var (packed, plain) = (ReadPacked(at, keys), ReadPlain(at, keys));
            for (int i = 0; i < keys.Length; i++)
            {
                Assert.True(plain[i].AsSpan().SequenceEqual(Unpack(packed[i])), $"{keys[i]} differs at {new Lsn(at)}");
            }
        }
    }

    public List<byte[]> ReadPacked(ulong at, params PageKey[] keys)
    {
        var pages = Split(Ask(at, keys, PageStream.Packed));
        Assert.Equal(keys.Length, pages.Count);
        return pages;
    }

    public List<byte[]> ReadPlain(ulong at, params PageKey[] keys)
    {
        byte[] pages = Ask(at, keys, PageStream.Pages);
        Assert.Equal(keys.Length * PageRedo.PageSize, pages.Length);
        return [.. pages.Chunk(PageRedo.PageSize)];
    }

    /// <summary>The sentence with which a request for packed pages is refused.</summary>
    public string ReadRefusal(ulong at, params PageKey[] keys) => Encoding.UTF8.GetString(Ask(at, keys, PageStream.Refused));

    public void Dispose() => _stream.Dispose();

    private byte[] Ask(ulong at, PageKey[] keys, uint expected)
    {
        byte[] request = new byte[PageStream.RequestHeaderLength + (keys.Length * PageKey.EncodedLength)];
        var header = new PageStreamRequest(++_number, _epoch, at, at, default)
        {
            TakesPacked = expected != PageStream.Pages,
            TakesDiskWait = TakesDiskWait,
        };
        PageStream.WriteRequest(request, header, keys.Length * PageKey.EncodedLength);
        for (int i = 0; i < keys.Length; i++)
        {
            keys[i].Write(request.AsSpan(PageStream.RequestHeaderLength + (i * PageKey.EncodedLength)));
        }

        _stream.Write(request);
        byte[] reply = new byte[PageStream.ReplyHeaderLength];
        _stream.ReadExactly(reply);
        byte[] body = new byte[BinaryPrimitives.ReadInt32LittleEndian(reply) + 4 - reply.Length];
        _stream.ReadExactly(body);
        uint status = BinaryPrimitives.ReadUInt32LittleEndian(reply.AsSpan(8)) & (TakesDiskWait ? ushort.MaxValue : uint.MaxValue);
        DiskWait = PageStream.ReadDiskWait(reply);
        Assert.Equal(_number, BinaryPrimitives.ReadUInt32LittleEndian(reply.AsSpan(4)));
        Assert.True(status == expected, status == PageStream.Refused ? Encoding.UTF8.GetString(body) : $"status {status}");
        return body;
    }
}

using Redoubt.Compute.Pages;
using Redoubt.Protocol;
using Redoubt.Wal;
using static Redoubt.Compute.Tests.Paging.PagePath;

namespace Redoubt.Compute.Tests.Paging;

/// <summary>What the agent makes of a segment's packed reply.</summary>
public sealed class PackedReplyTests
{
    private static readonly byte[] One = Pack([Stored(Key(0))]);
    private static readonly byte[] Two = Pack([Stored(Key(1))]);

    private static readonly Dictionary<string, byte[]> Malformed = new()
    {
        ["no page"] = [],
        ["a page too few"] = One,
        ["a page too many"] = [.. One, .. Two, .. Two],
        ["a byte too many"] = [.. One, .. Two, 0],
        ["half a length"] = [.. One, 0],
        ["a page that ends after the reply"] = [.. One, .. Two[..^1]],
        ["a page longer than a page"] = [.. One, 0x01, 0x20, .. new byte[Size + 1]],
        ["no LZ4 block"] = [.. One, 4, 0, 0xFF, 0xFF, 0xFF, 0xFF],
        ["a block of one byte"] = [.. One, 2, 0, 0x10, 42],
        ["a block of two pages"] = [.. One, .. Pack([new byte[2 * Size]])],
        ["more than any reply"] = new byte[PageStream.MaxReply + 1],
    };

    public static TheoryData<string> Faults => [.. Malformed.Keys];

    [Theory]
    [MemberData(nameof(Faults))]
    public void A_malformed_reply_never_becomes_a_page_and_the_next_copy_serves_it(string fault)
    {
        using var bad = new FakeSegment(isWell: true) { Answer = _ => (PageStream.Packed, Malformed[fault]) };
        using var good = new FakeSegment(isWell: true) { Answer = _ => (PageStream.Packed, [.. One, .. Two]) };
        using var alone = SourceOf(bad);
        Assert.Throws<PageUnavailableException>(() => Read(alone, 2, waits: false));
        using var both = SourceOf(bad, good);
        Assert.Equal([Stored(Key(0)), Stored(Key(1))], Read(both, 2));

        // Nothing of that reply is taken for a part of the next one.
        bad.Answer = _ => (PageStream.Packed, Two);
        Assert.Equal([Stored(Key(1))], Read(alone, 1));
    }

    [Fact]
    public void Absent_compressed_and_incompressible_pages_arrive_in_any_mix()
    {
        var random = new Random(37);
        using var segment = new FakeSegment(isWell: true);
        using var source = SourceOf(segment);
        foreach (int[] lengths in new int[][] { [Size], [0], [0, 1, 3000, Size - 200, Size] })
        {
            var pages = Enumerable.Range(0, PageStream.MaxPages).Select(_ => new byte[Size]).ToList();
            pages.ForEach(page => random.NextBytes(page.AsSpan(0, lengths[random.Next(lengths.Length)])));
            byte[] body = [.. pages.SelectMany(page => page.AsSpan().ContainsAnyExcept((byte)0) ? Pack([page]) : [0, 0])];
            segment.Answer = _ => (PageStream.Packed, body);
            Assert.Equal(pages, Read(source, pages.Count));
        }
    }

    private static PageSource SourceOf(params FakeSegment[] segments) =>
        new(new FixedTargets([.. segments.Select(segment => segment.Target)]), timeoutMs: 60_000, NewMetrics());

    private static List<byte[]> Read(PageSource source, int count, bool waits = true)
    {
        byte[] keys = new byte[count * PageKey.EncodedLength], pages = new byte[count * Size];
        for (int i = 0; i < count; i++)
        {
            Key(i).Write(keys.AsSpan(i * PageKey.EncodedLength));
        }

        pages.AsSpan().Fill(0xEE);
        source.Get(0, keys, pages, waits);
        return [.. pages.Chunk(Size)];
    }
}

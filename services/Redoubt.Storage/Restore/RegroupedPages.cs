using System.Runtime.CompilerServices;
using Google.Protobuf;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Restore;

/// <summary>A group of a volume whose pages are striped over more or fewer groups than those of the snapshot that it is made from.</summary>
/// <param name="source">The snapshot's groups, each with those pages that belong here.</param>
/// <param name="group">This group.</param>
/// <param name="groups">How many there are now.</param>
internal sealed class RegroupedPages(IReadOnlyList<IVolumePages> source, int group, int groups) : IVolumePages
{
    private const int PagesPerChunk = 64;
    private readonly GroupRouter _then = new(source.Count);
    private readonly GroupRouter _now = new(groups);

    public ulong LogEnd => 0;

    public bool ArePacked => false;

    /// <remarks>Group 0 has everything small, in both volumes, and it alone has the counters: another group would not see all that moves them. Sizes are
    /// in all groups, each of which knows them as far as its own pages go; the largest is right.</remarks>
    public async IAsyncEnumerable<BaseChunk> BaseAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var parts = source.Select(s => s.BaseAsync(cancellation).GetAsyncEnumerator(cancellation)).ToList();
        try
        {
            foreach (var part in parts)
            {
                await NextAsync(part).ConfigureAwait(false);
            }

            // The volume's last record is the last one of some group. All new groups begin behind it.
            var end = parts.Select(p => p.Current.Pin).MaxBy(p => p.GroupEnd)!;
            var head = parts[0].Current.Clone();
            (head.Pin.GroupEnd, head.Pin.RecordStart) = (end.GroupEnd, end.RecordStart);
            (head.Groups, head.Pages) = ((uint)groups, (ulong)parts.Sum(p => (long)p.Current.Pages) / (ulong)groups);
            var sizes = new Dictionary<string, (byte[] Key, byte[] Size)>();
            for (int from = 0; from < parts.Count; from++)
            {
                for (bool isLast = false; !isLast;)
                {
                    var rows = new StoreRows();
                    StoreRows.RequireSound(parts[from].Current);
                    StoreRows.ForEach(parts[from].Current.Rows.Span, (key, value) => Take(rows, sizes, from, end, key, value));
                    isLast = parts[from].Current.Last;
                    yield return Chunk(head, rows, isLast: false);
                    head = new BaseChunk();
                    if (!isLast)
                    {
                        await NextAsync(parts[from]).ConfigureAwait(false);
                    }
                }
            }

            var last = new StoreRows();
            foreach (var (key, size) in sizes.Values)
            {
                last.Add(key, size);
            }

            yield return Chunk(head, last, isLast: true);
        }
        finally
        {
            foreach (var part in parts)
            {
                await part.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    public async Task<ReadOnlyMemory<byte>[]> PagesAsync(ReadOnlyMemory<byte> keys, CancellationToken cancellation)
    {
        var pages = new ReadOnlyMemory<byte>[keys.Length / PageKey.EncodedLength];
        foreach (var asked in Enumerable.Range(0, pages.Length).GroupBy(i => _then.GroupOf(PageKey.Read(KeyAt(keys, i).Span))))
        {
            int[] at = [.. asked];
            var found = await source[asked.Key].PagesAsync(at.SelectMany(i => KeyAt(keys, i).ToArray()).ToArray(), cancellation).ConfigureAwait(false);
            for (int i = 0; i < at.Length; i++)
            {
                pages[at[i]] = found[i];
            }
        }

        return pages;
    }

    public async IAsyncEnumerable<PageImages> AllAsync(ReadOnlyMemory<byte> after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var parts = source.Select(s => new Part(s.AllAsync(after, cancellation).GetAsyncEnumerator(cancellation))).ToList();
        try
        {
            var keys = new List<byte[]>();
            var pages = new List<ReadOnlyMemory<byte>>();
            while (true)
            {
                Part? first = null;
                foreach (var part in parts)
                {
                    if (await part.HasNextAsync().ConfigureAwait(false) && (first is null || part.Key.Span.SequenceCompareTo(first.Key.Span) < 0))
                    {
                        first = part;
                    }
                }

                if (first is null || keys.Count == PagesPerChunk)
                {
                    yield return new PageImages(keys.SelectMany(k => k).ToArray(), pages.ToArray(), first is null);
                    if (first is null)
                    {
                        yield break;
                    }

                    keys.Clear();
                    pages.Clear();
                }

                keys.Add(first.Key.ToArray());
                pages.Add(first.Page.ToArray());
                first.Step();
            }
        }
        finally
        {
            foreach (var part in parts)
            {
                await part.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    public IAsyncEnumerable<ReadOnlyMemory<byte>> LogAsync(ulong from, CancellationToken cancellation) => AsyncEnumerable.Empty<ReadOnlyMemory<byte>>();

    private static ReadOnlyMemory<byte> KeyAt(ReadOnlyMemory<byte> keys, int i) => keys.Slice(i * PageKey.EncodedLength, PageKey.EncodedLength);

    private static async Task NextAsync(IAsyncEnumerator<BaseChunk> part)
    {
        if (!await part.MoveNextAsync().ConfigureAwait(false))
        {
            throw new StoreCorruptException("the source ended early");
        }
    }

    private static BaseChunk Chunk(BaseChunk chunk, StoreRows rows, bool isLast)
    {
        var bytes = rows.Pieces(int.MaxValue).Single().Bytes;
        (chunk.Rows, chunk.Crc32C, chunk.Last) = (UnsafeByteOperations.UnsafeWrap(bytes), Crc32C.Compute(bytes.Span), isLast);
        return chunk;
    }

    private void Take(StoreRows rows, Dictionary<string, (byte[] Key, byte[] Size)> sizes, int from, Pin end, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        switch (key[0])
        {
            case StoreKeys.ForkSize when (Fork)StoreKeys.ReadFork(key).Fork < Fork.SlruXact:
                string name = Convert.ToHexString(key);
                if (!sizes.TryGetValue(name, out var known) || PageStore.DecodeSize(known.Size) < PageStore.DecodeSize(value))
                {
                    sizes[name] = (key.ToArray(), value.ToArray());
                }

                break;
            case StoreKeys.FreeSpace:
                var stripe = StoreKeys.ReadStripe(key);
                if (_now.GroupOf(new PageKey(stripe.Rel, Fork.Main, stripe.First)) == group)
                {
                    rows.Add(key, value);
                }

                break;
            case StoreKeys.Control when from == 0 && group == 0:
                var control = ControlState.Decode(value);
                if (!Counters.Cover(control, StoreKeys.LsnOf(key)))
                {
                    throw new StoreCorruptException(
                        $"the source's counters are as of {control.Lsn}, but its WAL ends at {new Lsn(StoreKeys.LsnOf(key))}");
                }

                if (control.Lsn.Value < end.GroupEnd)
                {
                    control.MoveTo(new Lsn(end.GroupEnd), new Lsn(end.RecordStart));
                }

                rows.Add(StoreKeys.Versioned(StoreKeys.Control, [], end.GroupEnd), control.Encode());
                break;
            case not StoreKeys.Control when from == 0 && group == 0:
                rows.Add(key, value);
                break;
        }
    }

    /// <summary>The pages of one of the snapshot's groups, one by one.</summary>
    private sealed class Part(IAsyncEnumerator<PageImages> chunks) : IAsyncDisposable
    {
        private PageImages _chunk;
        private bool _isBegun;
        private int _next;

        public ReadOnlyMemory<byte> Key => KeyAt(_chunk.Keys, _next);

        public ReadOnlyMemory<byte> Page => _chunk.Pages.Span[_next];

        public async ValueTask<bool> HasNextAsync()
        {
            while (_next == _chunk.Pages.Length)
            {
                if (_isBegun && _chunk.IsLast)
                {
                    return false;
                }

                if (!await chunks.MoveNextAsync().ConfigureAwait(false))
                {
                    throw new StoreCorruptException("the source ended the copy of its pages early");
                }

                (_chunk, _next, _isBegun) = (chunks.Current, 0, true);
            }

            return true;
        }

        public void Step() => _next++;

        public ValueTask DisposeAsync() => chunks.DisposeAsync();
    }
}

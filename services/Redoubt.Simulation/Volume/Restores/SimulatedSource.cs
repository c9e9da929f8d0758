using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Simulation.Branches;
using Redoubt.Storage;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Wal;

namespace Redoubt.Simulation.Volume.Restores;

/// <summary>One group of the restore's source. It sometimes fails or is away, and it answers late and out of order.</summary>
internal sealed class SimulatedSource(World world, BaseModel model, int group) : IPageSource
{
    public string Name => "the snapshot";

    public bool HasFaults { get; set; } = true;

    public TimeSpan AwayUntil { get; set; }

    /// <summary>The delay of the fetches that begin now; null for a random one.</summary>
    public TimeSpan? Delay { get; set; }

    /// <summary>The snapshot is deleted, because all copies were whole.</summary>
    public bool IsReleased { get; set; }

    public bool Answers => !IsReleased && !(HasFaults && world.Time.Now < AwayUntil);

    public async Task<T> AskAsync<T>(Func<IRemotePages, Task<T>> ask, CancellationToken cancellation)
    {
        if (!Answers)
        {
            throw IsReleased ? Refusal.NoSnapshot.ToException("the snapshot is released") : Unavailable();
        }

        bool hasNextCopy = world.Random.Next(2) == 0;
        try
        {
            return await ask(new Call(this, fails: HasFaults && world.Random.Next(4) == 0)).ConfigureAwait(false);
        }
        catch (RpcException) when (hasNextCopy)
        {
            return await ask(new Call(this, fails: false)).ConfigureAwait(false);
        }
    }

    private static RpcException Unavailable() => new(new Status(StatusCode.Unavailable, "the source is away"));

    private async Task<ReadOnlyMemory<byte>[]> PagesAsync(byte[] keys, bool fails, CancellationToken cancellation)
    {
        int delayMs = world.Random.Next(HasFaults && world.Random.Next(3) == 0 ? 6000 : 100);
        await Pause.ForAsync(Delay ?? TimeSpan.FromMilliseconds(delayMs), world.Time, cancellation).ConfigureAwait(false);
        return fails ? throw Unavailable() : [.. keys.Chunk(PageKey.EncodedLength).Select(key => model.Packed(group, PageKey.Read(key)))];
    }

    /// <remarks>
    /// <see cref="BaseScan"/> reads beyond the first chunk on the thread pool. So all chunks are made before the first is given, and a
    /// failure comes right after it at the latest.
    /// </remarks>
    private IEnumerable<PageImages> Chunks(ReadOnlyMemory<byte> after, bool fails)
    {
        var rest = KeyRange.All.Past(after.IsEmpty ? null : PageKey.Read(after.Span));
        var chunks = model.Keys(group).Where(key => rest.Contains(key) && !model.Packed(group, key).IsEmpty)
            .Chunk(world.Random.Next(1, 3)).Select(ChunkOf).ToList();
        if (chunks.Count == 0 || world.Random.Next(2) == 0)
        {
            chunks.Add(default);
        }

        chunks[^1] = chunks[^1] with { IsLast = true };
        foreach (var chunk in chunks.Take(fails ? world.Random.Next(2) : chunks.Count))
        {
            yield return chunk;
        }

        if (fails)
        {
            throw Unavailable();
        }
    }

    private PageImages ChunkOf(PageKey[] keys) =>
        new(PageKeys.Encode(keys), Array.ConvertAll(keys, key => model.Packed(group, key)), IsLast: false);

    private sealed class Call(SimulatedSource source, bool fails) : IRemotePages
    {
        public bool ArePacked => true;

        public Task<ReadOnlyMemory<byte>[]> PagesAsync(ReadOnlyMemory<byte> keys, CancellationToken cancellation) =>
            source.PagesAsync(keys.ToArray(), fails, cancellation);

        public IAsyncEnumerable<PageImages> AllAsync(ReadOnlyMemory<byte> after, CancellationToken cancellation) =>
            source.Chunks(after, fails).ToAsyncEnumerable();
    }
}

using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;

namespace Redoubt.Storage.Segments;

/// <summary>The page store's files as they are, for a copy that its peers' logs no longer reach (<see cref="StoreRebuild"/>, docs/decisions/0110).</summary>
internal sealed class StoreForPeers(SegmentContext context, StoreSlot slot, LogRetention retention)
{
    /// <summary>The files of a checkpoint of the store. A chunk's bytes last until the next one is asked for.</summary>
    /// <param name="held">Beginnings of files that need not come, if they are the same here.</param>
    /// <exception cref="SegmentNotReadyException">The store is not whole yet.</exception>
    public IEnumerable<(StoreFile File, ReadOnlyMemory<byte> Data)> Read(IEnumerable<StoreFile> held)
    {
        var byName = held.ToLookup(f => f.Name);
        string folder = StoreFolders.NewCheckpoint(context.Folder);
        try
        {
            ulong at;
            using (var lease = slot.Acquire())
            {
                lease.Store.RequireWhole();
                retention.Promise(at = lease.Store.FlushedApplied);
                lease.Store.Checkpoint(folder);
            }

            byte[] buffer = new byte[StoreStream.MaxChunk];
            foreach (string path in Directory.GetFiles(folder).Order(StringComparer.Ordinal))
            {
                foreach (var chunk in Chunks(path, byName[Path.GetFileName(path)].FirstOrDefault(), buffer))
                {
                    retention.Promise(at);
                    yield return chunk;
                }

                // The store may have merged it away meanwhile: then its room is free now.
                File.Delete(path);
            }
        }
        finally
        {
            StoreFolders.Remove(folder);
        }
    }

    private static IEnumerable<(StoreFile, ReadOnlyMemory<byte>)> Chunks(string path, StoreFile? held, byte[] buffer)
    {
        using var file = File.OpenHandle(path, options: FileOptions.SequentialScan);
        ulong length = (ulong)RandomAccess.GetLength(file);
        var sent = held is not null && held.Equals(StoreFiles.Describe(path, held.Length)) ? held : StoreFiles.Empty(Path.GetFileName(path));
        do
        {
            var data = buffer.AsMemory(0, RandomAccess.Read(file, buffer, (long)sent.Length));
            if (data.IsEmpty && sent.Length < length)
            {
                throw new IOException($"{path} ends after {sent.Length} of {length} bytes");
            }

            sent = sent.With(data.Span);
            yield return (sent, data);
        }
        while (sent.Length < length);
    }
}

using System.Runtime.CompilerServices;
using Redoubt.Archive.Stores;

namespace Redoubt.Archive;

/// <summary>Reads a group's archived log in order, with many requests in flight.</summary>
public static class LogReader
{
    /// <summary>The objects that continue the log, with their frames. The first may begin earlier, and they may overlap.</summary>
    /// <param name="from">LSN up to which the caller has the log.</param>
    /// <param name="until">The last object is the first one that is complete at this volume LSN.</param>
    /// <exception cref="ArchiveException">Log is missing or damaged.</exception>
    public static async IAsyncEnumerable<(LogObject Piece, ReadOnlyMemory<byte> Frames)> ReadAsync(
        VolumeArchive archive, int group, ulong from, ulong until, ReadAhead ahead, [EnumeratorCancellation] CancellationToken cancellation)
    {
        LogObject? gone = null;
        while (true)
        {
            ulong known = from;
            var goneBefore = gone;
            gone = null;

            // An object without new log only records how far the group is complete, and its name already has that.
            Task<ReadOnlyMemory<byte>?> Read(ListedLog listed, CancellationToken token) =>
                listed.Piece.To <= Math.Max(known, listed.Piece.From)
                    ? Task.FromResult<ReadOnlyMemory<byte>?>(ReadOnlyMemory<byte>.Empty)
                    : archive.TryReadLogAsync(listed.Piece, token);

            var pieces = UntilAsync(LogChain.ListAsync(archive, group, from, cancellation), until);
            await foreach (var (listed, read) in ahead.ReadAsync(pieces, p => p.Bytes, Read, cancellation).ConfigureAwait(false))
            {
                ReadOnlyMemory<byte>? frames;
                try
                {
                    frames = await read.ConfigureAwait(false);
                }
                catch (ObjectStoreException)
                {
                    // One failure among thousands of requests is no reason to drop all that are in flight.
                    frames = await Read(listed, cancellation).ConfigureAwait(false);
                }

                if (frames is null)
                {
                    gone = listed.Piece;
                    break;
                }

                from = listed.Piece.To;
                yield return (listed.Piece, frames.Value);
            }

            // An object that is gone was merged since the listing; the next listing shows where its log is.
            if (gone is null)
            {
                yield break;
            }

            if (gone == goneBefore)
            {
                throw archive.Missing(gone.Value.Name);
            }
        }
    }

    private static async IAsyncEnumerable<ListedLog> UntilAsync(IAsyncEnumerable<ListedLog> pieces, ulong until)
    {
        await foreach (var listed in pieces.ConfigureAwait(false))
        {
            yield return listed;
            if (listed.Piece.At >= until)
            {
                yield break;
            }
        }
    }
}

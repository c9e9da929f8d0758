using Redoubt.Archive.Stores;

namespace Redoubt.Storage.Archiving;

/// <summary>Tracks a base backup's uploads in flight, so that the next pages are read and packed meanwhile.</summary>
/// <param name="wait">Blocks until a task is done, and throws its error.</param>
/// <param name="stored">Gets the id and the stored bytes of each object, once the store has it.</param>
internal sealed class PartUploads(Action<Task> wait, Action<string, long> stored)
{
    private const int MostRequests = 16;
    private const long MostBytes = 24 << 20;
    private readonly Queue<(string Id, int Bytes, Task<long> Upload)> _started = [];
    private long _bytes;

    /// <summary>Adds a started upload, and waits until the limits allow another.</summary>
    public void Add(string id, int bytes, Task<long> upload)
    {
        _started.Enqueue((id, bytes, upload));
        _bytes += bytes;
        while (_started.Count >= MostRequests || _bytes >= MostBytes)
        {
            FinishOldest();
        }
    }

    /// <summary>Waits until the store has all of them.</summary>
    public void Finish()
    {
        while (_started.Count > 0)
        {
            FinishOldest();
        }
    }

    private void FinishOldest()
    {
        var (id, bytes, upload) = _started.Dequeue();
        _bytes -= bytes;
        try
        {
            wait(upload);
        }
        catch (ObjectStoreException)
        {
            // The other uploads are awaited and recorded, so that the next attempt need not repeat those that succeed.
            wait(Task.WhenAll(_started.Select(other => SettleAsync(other.Upload))));
            foreach (var other in _started.Where(other => other.Upload.IsCompletedSuccessfully))
            {
                stored(other.Id, other.Upload.Result);
            }

            throw;
        }

        stored(id, upload.Result);
    }

    private static async Task SettleAsync(Task upload) => await upload.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}

namespace Redoubt.Storage.Volumes;

/// <summary>Counts the users of a resource, so that it is disposed only after the last one has left. Thread-safe.</summary>
internal sealed class Holds
{
    private const int Closed = 1 << 30;
    private readonly TaskCompletionSource _left = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _state;

    /// <summary>Counts one more user. Returns false, and counts nothing, if the resource is being closed.</summary>
    public bool TryEnter()
    {
        if (Interlocked.Increment(ref _state) < Closed)
        {
            return true;
        }

        Exit();
        return false;
    }

    public void Exit()
    {
        if (Interlocked.Decrement(ref _state) == Closed)
        {
            _left.TrySetResult();
        }
    }

    /// <summary>Admits no more users, and completes when all have left.</summary>
    public Task CloseAsync()
    {
        if (Interlocked.Or(ref _state, Closed) == 0)
        {
            _left.TrySetResult();
        }

        return _left.Task;
    }
}

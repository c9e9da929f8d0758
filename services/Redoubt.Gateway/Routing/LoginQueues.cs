using System.Diagnostics;

namespace Redoubt.Gateway.Routing;

/// <summary>Pooled logins that have met a connection limit. Those of one role try one at a time, in order. Thread-safe.</summary>
internal sealed class LoginQueues
{
    private readonly Dictionary<string, Turn> _last = new(StringComparer.Ordinal);

    public bool Has(string role)
    {
        lock (_last)
        {
            return _last.ContainsKey(role);
        }
    }

    public Turn Join(string role)
    {
        lock (_last)
        {
            return _last[role] = new Turn(this, role, _last.GetValueOrDefault(role)?.Ended ?? Task.FromResult(0L));
        }
    }

    private void Leave(string role, Turn turn)
    {
        lock (_last)
        {
            _ = _last.GetValueOrDefault(role) == turn && _last.Remove(role);
        }
    }

    /// <summary>One login's place. Each tells the next when the queue last made progress.</summary>
    internal sealed class Turn(LoginQueues queues, string role, Task<long> previous) : IDisposable
    {
        private readonly TaskCompletionSource<long> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private long _progressAt = Stopwatch.GetTimestamp();

        public Task<long> Ended => _ended.Task;

        /// <summary>Since it joined, or since a login was admitted or made room.</summary>
        public TimeSpan Stalled => Stopwatch.GetElapsedTime(_progressAt);

        public async Task WaitAsync(CancellationToken cancellation) =>
            _progressAt = Math.Max(_progressAt, await previous.WaitAsync(cancellation));

        public void NoteProgress() => _progressAt = Stopwatch.GetTimestamp();

        public void Dispose()
        {
            queues.Leave(role, this);
            _ended.TrySetResult(_progressAt);
        }
    }
}

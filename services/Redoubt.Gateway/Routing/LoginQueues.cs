using System.Diagnostics;

namespace Redoubt.Gateway.Routing;

/// <summary>Queues pooled logins that have hit a connection limit. Those of one role and database retry in turn. Thread-safe.</summary>
internal sealed class LoginQueues
{
    private readonly Dictionary<Key, Turn> _last = [];

    public bool Has(Key login)
    {
        lock (_last)
        {
            return _last.ContainsKey(login);
        }
    }

    public Turn Join(Key login)
    {
        lock (_last)
        {
            return _last[login] = new Turn(this, login, _last.GetValueOrDefault(login)?.Ended ?? Task.FromResult(0L));
        }
    }

    private void Leave(Key login, Turn turn)
    {
        lock (_last)
        {
            if (_last.GetValueOrDefault(login) == turn)
            {
                _last.Remove(login);
            }
        }
    }

    internal readonly record struct Key(string Role, string Database);

    /// <summary>One login's place in its queue. It passes the time of the queue's last progress on to the next login.</summary>
    internal sealed class Turn(LoginQueues queues, Key login, Task<long> previous) : IDisposable
    {
        private readonly TaskCompletionSource<long> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private long _progressAt = Stopwatch.GetTimestamp();

        public Task<long> Ended => _ended.Task;

        /// <summary>The time since this login joined, or since a login of its queue last succeeded or had a backend closed.</summary>
        public TimeSpan Stalled => Stopwatch.GetElapsedTime(_progressAt);

        public async Task WaitAsync(CancellationToken cancellation) =>
            _progressAt = Math.Max(_progressAt, await previous.WaitAsync(cancellation));

        public void NoteProgress() => _progressAt = Stopwatch.GetTimestamp();

        public void Dispose()
        {
            queues.Leave(login, this);
            _ended.TrySetResult(_progressAt);
        }
    }
}

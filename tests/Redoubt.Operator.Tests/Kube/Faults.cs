using System.Globalization;

namespace Redoubt.Operator.Tests.Kube;

/// <summary>What <see cref="ApiProxy"/> does wrong on purpose.</summary>
internal sealed class Faults(Registry registry)
{
    private TaskCompletionSource _outageOver = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _watchesDropped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Failure _failure = new(0, 500, null);
    private long _compacted;

    /// <summary>Added before each request.</summary>
    public TimeSpan Latency { get; set; }

    /// <summary>Every new watch is told that its version is too old (410).</summary>
    public bool WatchesExpire { get; set; }

    /// <summary>How the server is away for new requests; null: it is there.</summary>
    public Outage? Outage
    {
        get;
        set
        {
            field = value;
            if (value is null)
            {
                Signal(ref _outageOver);
            }
        }
    }

    /// <summary>Completes when the present outage is over.</summary>
    public Task OutageOver => Volatile.Read(ref _outageOver).Task;

    /// <summary>Completes at the next <see cref="DropWatches"/>.</summary>
    public Task WatchesDropped => Volatile.Read(ref _watchesDropped).Task;

    /// <summary>Ends the watches that are open.</summary>
    public void DropWatches() => Signal(ref _watchesDropped);

    /// <summary>From now on a watch that begins before the newest write is too old (410), as after a compaction of etcd.</summary>
    public void Compact() => Volatile.Write(ref _compacted, long.Parse(registry.Revision(), CultureInfo.InvariantCulture));

    /// <summary>Answers the next requests with an error.</summary>
    /// <param name="count">How many.</param>
    /// <param name="code">HTTP status.</param>
    /// <param name="which">Chooses them by method and path; null: all.</param>
    public void FailNext(int count, int code = 500, Func<string, string, bool>? which = null) =>
        Volatile.Write(ref _failure, new Failure(count, code, which));

    /// <summary>The status to fail a request with, or null.</summary>
    public int? Take(string method, string path) => Volatile.Read(ref _failure).Take(method, path);

    public bool IsExpired(string? version) =>
        WatchesExpire || (long.TryParse(version, CultureInfo.InvariantCulture, out long number) && number < Volatile.Read(ref _compacted));

    private static void Signal(ref TaskCompletionSource source) =>
        Interlocked.Exchange(ref source, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    private sealed class Failure(int count, int code, Func<string, string, bool>? which)
    {
        private int _left = count;

        public int? Take(string method, string path) =>
            Volatile.Read(ref _left) > 0 && which?.Invoke(method, path) != false && Interlocked.Decrement(ref _left) >= 0 ? code : null;
    }
}

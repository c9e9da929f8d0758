using Redoubt.Control.Values;

namespace Redoubt.Kubectl;

/// <summary>The time that one run of a verb may wait (<c>--timeout</c>), counted from its start.</summary>
internal sealed class Deadline : IDisposable
{
    private readonly CancellationTokenSource _source;
    private readonly CancellationToken _interrupt;
    private readonly TimeSpan _limit;

    public Deadline(TimeSpan limit, CancellationToken interrupt)
    {
        (_limit, _interrupt) = (limit, interrupt);
        _source = CancellationTokenSource.CreateLinkedTokenSource(interrupt);
        _source.CancelAfter(limit);
    }

    /// <summary>Cancelled at the deadline or by a signal.</summary>
    public CancellationToken Token => _source.Token;

    /// <summary>Whether the time is up; false after a signal.</summary>
    public bool HasPassed => _source.IsCancellationRequested && !_interrupt.IsCancellationRequested;

    /// <summary>The same length of time from now, for one piece of work of a verb that runs until it is ended.</summary>
    public Deadline Anew(CancellationToken interrupt) => new(_limit, interrupt);

    /// <summary>The failure of a wait that has reached the deadline.</summary>
    public CliException Missed(string awaited, string? advice = null) =>
        new($"Timed out after {Duration.Format(_limit)} (--timeout) waiting for {awaited}", advice, FailureCode.Timeout);

    public void Dispose() => _source.Dispose();
}

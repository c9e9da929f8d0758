namespace Redoubt.Shared;

/// <summary>Decides when a wait has failed: its subject has shown no new state for the whole patience.</summary>
/// <param name="patience">How long the subject may stand still.</param>
/// <param name="started">When the wait began, on the clock that <see cref="Look"/> is given.</param>
internal sealed class StallDetector(TimeSpan patience, TimeSpan started)
{
    /// <summary>A subject that keeps changing and never arrives fails after this many times the patience.</summary>
    private const int LivelockFactor = 10;

    private readonly HashSet<object?> _seen = [];
    private readonly TimeSpan _started = started;
    private TimeSpan _progressed = started;

    /// <summary>Why the wait has failed, or null while it may go on.</summary>
    /// <param name="now">The present time.</param>
    /// <param name="state">The subject's state. One that was seen before is no progress, so a subject that flaps is stalled.</param>
    public string? Look(TimeSpan now, object? state)
    {
        if (_seen.Add(state))
        {
            _progressed = now;
        }

        string last = state is null ? "" : $" (last: {state})";
        return now - _progressed >= patience ? $"no progress for {patience.TotalSeconds:0.#} s{last}"
            : now - _started >= LivelockFactor * patience ? $"{_seen.Count} states and no end in {(now - _started).TotalSeconds:0} s{last}"
            : null;
    }
}

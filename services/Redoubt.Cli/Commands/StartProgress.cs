namespace Redoubt.Cli.Commands;

/// <summary>Turns the status messages of a starting cluster into one line for each step.</summary>
internal sealed class StartProgress
{
    /// <summary>The details of this step change with every storage process that comes up, and matter only if it lasts.</summary>
    private const string WaitingForStorage = "waiting for storage";

    private static readonly TimeSpan QuietStart = TimeSpan.FromSeconds(1), SeedingEvery = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Unusual = TimeSpan.FromSeconds(20);

    private readonly Dictionary<string, TimeSpan> _said = [];
    private TimeSpan _quietUntil = QuietStart;
    private bool _hasExplained;

    /// <summary>The line to print now, or null.</summary>
    /// <param name="message">The cluster's present message.</param>
    /// <param name="isSeeding">Whether a restore is under way, whose message has figures that change all the time.</param>
    /// <param name="now">The time since the start.</param>
    public string? Next(string message, bool isSeeding, TimeSpan now)
    {
        if (now < _quietUntil)
        {
            return null;
        }

        // What storage itself says comes first, and is the step then.
        message = message.Split($"; {WaitingForStorage}")[0];
        var (step, detail) = message.Split(": ", 2) is [WaitingForStorage, var missing] ? (WaitingForStorage, missing) : (message, null);
        if (_said.TryAdd(step, now))
        {
            _quietUntil = isSeeding ? now + SeedingEvery : now;
            return step;
        }

        if (detail is null || _hasExplained || now - _said[step] < Unusual)
        {
            return null;
        }

        _hasExplained = true;
        return $"  after {Unusual.TotalSeconds:0} s: {detail}";
    }
}

namespace Redoubt.Migration.Verification;

/// <summary>A row that two scans showed differently, which may only mean that the target was behind.</summary>
/// <param name="key">The text of the key's columns; without a key, the row's hash.</param>
internal sealed class Suspect(byte[][] key)
{
    private readonly HashSet<(long Count, long Sum)> _versions = [];
    private Sample? _source;
    private Sample _target;
    private bool _changed, _seenOnTarget;

    public byte[][] Key => key;

    /// <summary>The target has shown a version that the source had during the comparison.</summary>
    public bool Matched { get; private set; }

    /// <summary>For how many rounds in a row the source has not written the row.</summary>
    public int QuietRounds { get; private set; }

    /// <summary>How the row differs, once it has failed to match.</summary>
    public DifferenceKind Verdict(bool quiet) => (quiet, (_source?.Count ?? 0) - _target.Count) switch
    {
        (true, > 0) => DifferenceKind.Missing,
        (true, < 0) => DifferenceKind.Extra,
        (true, _) => DifferenceKind.Changed,
        _ => _seenOnTarget ? DifferenceKind.Unsettled : DifferenceKind.Missing,
    };

    /// <param name="maxVersions">How many versions may be remembered in one round.</param>
    public void OnSource(Sample sample, int maxVersions)
    {
        _changed |= _source is { } earlier && earlier != sample;
        _source = sample;
        if (_versions.Count < maxVersions)
        {
            _versions.Add((sample.Count, sample.Sum));
        }

        Matched |= _seenOnTarget && (sample.Count, sample.Sum) == (_target.Count, _target.Sum);
    }

    public void OnTarget(Sample sample)
    {
        _target = sample;
        _seenOnTarget |= sample.Count > 0;
        Matched |= _versions.Contains((sample.Count, sample.Sum));
    }

    public void EndRound()
    {
        QuietRounds = _changed ? 0 : QuietRounds + 1;
        _changed = false;
        _versions.Clear();
    }

    /// <summary>The rows with one key at one instant: their number, and the sum of their hashes.</summary>
    /// <param name="Writers">The sum of their xmins, which reveals a row that was changed and changed back.</param>
    internal readonly record struct Sample(long Count, long Sum, long Writers)
    {
        public Sample With(long hash, long xmin = 0) => new(Count + 1, unchecked(Sum + hash), Writers + xmin);
    }
}

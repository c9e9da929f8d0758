namespace Redoubt.Compute.Access;

/// <summary>
/// Remembers the passwords of one role in the Secrets of a volume, its sources and its peer. If a standby cluster's Secret was not rotated
/// with its source's, it then does not count as a change, and does not bring the old password back.
/// </summary>
/// <param name="applied">Stores the history as lines of a volume and a SCRAM verifier, oldest first.</param>
/// <param name="fact">The fact of the password that was set last.</param>
internal sealed class PasswordHistory(AppliedFacts applied, Fact fact, string volume)
{
    private const int Longest = 100;
    private readonly Fact _all = fact with { Part = "history" };

    /// <summary>The verifiers that do not count as a change if this volume's Secret matches one.</summary>
    public IEnumerable<string> Unchanged =>
        (Own is { } own ? [own] : Lines.Select(line => line.Split(' ')[1])).Append(applied.ValueOf(fact)).OfType<string>().Distinct();

    private string[] Lines => applied.ValueOf(_all)?.Split('\n') ?? [];

    private string? Own => Lines.Select(line => line.Split(' ')).LastOrDefault(words => words[0] == volume)?[1];

    public void Add(string verifier)
    {
        if (Own != verifier)
        {
            applied.Set(_all, string.Join('\n', Lines.Append($"{volume} {verifier}").TakeLast(Longest)));
        }
    }
}

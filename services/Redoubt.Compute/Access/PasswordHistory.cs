namespace Redoubt.Compute.Access;

/// <summary>
/// The passwords that the Secrets of a volume, its sources and its peer have had for one role. A standby cluster's Secret that was not
/// rotated with its source's is then no change, and does not bring the old password back.
/// </summary>
/// <param name="applied">Has them as lines of a volume and a SCRAM verifier, oldest first.</param>
/// <param name="fact">Of the password that was set last.</param>
internal sealed class PasswordHistory(AppliedFacts applied, Fact fact, string volume)
{
    private const int Longest = 100;
    private readonly Fact _all = fact with { Part = "history" };

    /// <summary>The verifiers of the passwords that are no change of this volume's Secret.</summary>
    public IEnumerable<string> Unchanged =>
        (Own is { } own ? [own] : Lines.Select(line => line.Split(' ')[1])).Append(applied.ValueOf(fact)).OfType<string>().Distinct();

    private string[] Lines => applied.ValueOf(_all)?.Split('\n') ?? [];

    private string? Own => Lines.Select(line => line.Split(' ')).LastOrDefault(words => words[0] == volume)?[1];

    /// <summary>Notes what this volume's Secret has now.</summary>
    public void Add(string verifier)
    {
        if (Own != verifier)
        {
            applied.Set(_all, string.Join('\n', Lines.Append($"{volume} {verifier}").TakeLast(Longest)));
        }
    }
}

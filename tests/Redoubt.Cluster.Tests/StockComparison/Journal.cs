namespace Redoubt.Cluster.Tests.StockComparison;

/// <summary>The steps and the failures of a batch. Each belongs to a seed, or with null to all of them.</summary>
internal sealed class Journal
{
    private const int MostScripts = 3;
    private const int LongestAnswer = 600;
    private readonly List<(int? Seed, string Text)> _steps = [];
    private readonly List<(int? Seed, string Text, int Steps)> _failures = [];
    private int _comparisons;

    public bool HasFailures => _failures.Count > 0;

    public string Summary => $"{_steps.Count} steps, {_comparisons} comparisons, {_failures.Count} failures";

    public bool HasFailed(int seed) => _failures.Exists(failure => failure.Seed == seed);

    public void Add(int? seed, string step) => _steps.Add((seed, step));

    public void Fail(int? seed, string text) => _failures.Add((seed, text, _steps.Count));

    public void Compare(int? seed, string subject, Answers answers) => Check(seed, subject, answers, answers.Redoubt == answers.Stock);

    public void Check(int? seed, string subject, Answers answers, bool isRight)
    {
        _comparisons++;
        if (!isRight)
        {
            Fail(seed, $"{subject}\n    Redoubt: {Shorten(answers.Redoubt)}\n    stock:   {Shorten(answers.Stock)}");
        }
    }

    /// <summary>Each failed seed with the command that repeats it, and for the first few the steps that led there.</summary>
    public string Report(int major, int[] seeds)
    {
        var lines = new List<string>();
        foreach (var (index, failures) in _failures.GroupBy(failure => failure.Seed).Index())
        {
            string range = failures.Key is { } seed ? $"{seed}" : $"{seeds[0]} REDOUBT_SEED_COUNT={seeds.Length}";
            lines.Add($"REDOUBT_SEED={range} REDOUBT_TEST_POSTGRES={major} ./redoubt test --soak --filter A_range_of_seeds");
            lines.AddRange(failures.Select(failure => $"  {failure.Text}"));
            if (index < MostScripts)
            {
                var steps = _steps.Take(failures.First().Steps).Where(step => step.Seed is null || step.Seed == failures.Key);
                lines.Add("  after these steps:");
                lines.AddRange(steps.Select(step => $"    {step.Text}"));
            }
        }

        return string.Join('\n', lines);
    }

    private static string Shorten(string answer) =>
        (answer.Length > LongestAnswer ? answer[..LongestAnswer] + "…" : answer).ReplaceLineEndings(" / ");
}

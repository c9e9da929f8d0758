namespace Redoubt.Local.Archives;

/// <summary>The result of <c>archive check --restore</c>, which is also its JSON output.</summary>
/// <param name="Lsn">The recovery target: the end of the archive.</param>
/// <param name="Time">Commit time of the newest transaction up to it; null: there is none.</param>
/// <param name="Seconds">Until PostgreSQL ran and all pages were copied, or until the failure.</param>
/// <param name="Problem">Why it failed; null: it succeeded.</param>
internal sealed record TestRestoreResult(string Lsn, string? Time, double Seconds, string? Problem)
{
    /// <summary>Prints the result as one sentence; a failure goes to stderr.</summary>
    public void Print()
    {
        if (Problem is not null)
        {
            Console.Error.WriteLine($"The test restore to {Lsn} failed: {Problem.TrimEnd('.')}.");
            return;
        }

        string newest = Time is null ? "" : $" (newest transaction {Time})";
        Console.WriteLine(
            FormattableString.Invariant($"Restored to {Lsn}{newest} in {Seconds:0.0} s: PostgreSQL started and all pages were copied."));
    }
}

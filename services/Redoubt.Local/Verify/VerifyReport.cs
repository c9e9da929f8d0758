using Redoubt.Local.Verify.Pages;
using Redoubt.Postgres;

namespace Redoubt.Local.Verify;

/// <summary>What <see cref="ClusterVerifier"/> has found, and what it could not check.</summary>
/// <param name="progress">Gets a line for every step, fault and warning.</param>
internal sealed class VerifyReport(Action<string> progress)
{
    private const int MostMessages = 100;

    private readonly List<string> _messages = [];
    private readonly HashSet<Fix> _fixes = [];

    /// <summary>Pages whose copies were compared, local pages included.</summary>
    public long PagesCompared { get; set; }

    /// <summary>Pages that differ between copies, or between storage and a compute.</summary>
    public long Mismatches { get; private set; }

    public long AmcheckErrors { get; private set; }

    /// <summary>BRIN indexes that miss rows, or will when they grow.</summary>
    public long BrinErrors { get; private set; }

    /// <summary>The number of findings that a user's own statements can also cause. They do not fail the verification.</summary>
    public long Warnings { get; private set; }

    public long Faults => Mismatches + AmcheckErrors + BrinErrors;

    /// <summary>The first faults and warnings.</summary>
    public IReadOnlyList<string> Messages => _messages;

    public IReadOnlyCollection<Fix> Fixes => _fixes;

    public NotChecked NotChecked { get; } = new();

    public void Step(string message) => progress(message);

    public void Mismatch(string message, Fix? fix = null)
    {
        Mismatches++;
        Add(message, fix);
    }

    public void AmcheckError(string message)
    {
        AmcheckErrors++;
        Add(message, fix: null);
    }

    public void BrinError(string message, Fix fix)
    {
        BrinErrors++;
        Add(message, fix);
    }

    public void Warning(string message, Fix fix)
    {
        Warnings++;
        Add($"Warning: {message}", fix);
    }

    private void Add(string message, Fix? fix)
    {
        // Past the limit, a message is still shown if it is the reason for a fix.
        bool isNewFix = fix is not null && _fixes.Add(fix);
        if (isNewFix || _messages.Count < MostMessages)
        {
            _messages.Add(message);
            progress(message);
        }
    }

    /// <summary>A statement that fixes a finding, for a superuser or the owner to run on the primary.</summary>
    internal sealed record Fix(string Database, string Sql)
    {
        public static Fix Reindex(string database, string index) => new(database, $"REINDEX INDEX {index};");

        public override string ToString() => $"To fix it, run in database {Quote.PrintableName(Database)}: {Sql}";
    }
}

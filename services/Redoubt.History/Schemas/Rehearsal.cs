using Npgsql;
using Redoubt.Control.Branches;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Schemas;

/// <summary>
/// Runs steps on a disposable copy of the earlier state, and writes those that succeed into the script. A step that fails waits and is
/// tried again after others, so PostgreSQL's own dependencies decide the order.
/// </summary>
internal sealed class Rehearsal(NpgsqlConnection session, TextWriter script)
{
    private List<(Step Step, string Error)> _waiting = [];

    public NpgsqlConnection Session => session;

    public static HistoryException Refusal(string subject, string? reason) => new(
        $"The change of {subject} cannot be written as SQL{(reason is null ? "" : $" ({reason.TrimEnd('.')})")}",
        "see it without \"-o sql\", or get the rows of another table with --table.");

    /// <summary>The error for a difference that remains. A step that has not succeeded is probably its cause.</summary>
    public HistoryException Refusal(string subject) =>
        Refusal(subject, _waiting is [var (step, error), ..] ? $"{step.Subject}: {error}" : null);

    /// <summary>Runs the steps. If any succeeds, it then retries all waiting steps, in rounds, until a round makes no progress.</summary>
    public async Task RunAsync(IEnumerable<Step> steps, CancellationToken cancellation)
    {
        List<Step> round = [.. steps];
        for (bool first = true; round.Count > 0; first = false)
        {
            var earlier = first ? _waiting : [];
            _waiting = [.. earlier];
            foreach (var step in round)
            {
                if (await TryAsync(step, cancellation) is { } error)
                {
                    _waiting.Add((step, error));
                }
            }

            round = _waiting.Count - earlier.Count < round.Count ? _waiting.ConvertAll(waiting => waiting.Step) : [];
        }
    }

    /// <summary>Forgets the waiting steps that have no <see cref="Step.Needed"/> condition. The caller plans them again.</summary>
    public void Replan() => _waiting.RemoveAll(waiting => waiting.Step.Needed is null);

    /// <summary>Runs one statement as it is. Without an argument Npgsql would split it at the semicolons of a function's body.</summary>
    public Task ExecuteAsync(string statement, CancellationToken cancellation) => session.ExecuteAsync(statement, cancellation, 0);

    private async Task<string?> TryAsync(Step step, CancellationToken cancellation)
    {
        if (step.Needed is not null && !await session.ScalarAsync<bool>($"SELECT {step.Needed}", cancellation, 0))
        {
            return null;
        }

        string? error = null;
        foreach (string way in step.Ways)
        {
            string[] statements = [.. ScriptText.SplitDump(way)];
            try
            {
                await using var transaction = await session.BeginTransactionAsync(cancellation);
                foreach (string statement in statements)
                {
                    await ExecuteAsync(statement, cancellation);
                }

                await transaction.CommitAsync(cancellation);
            }
            catch (PostgresException e) when (!e.IsTransient || e.SqlState.StartsWith("55", StringComparison.Ordinal))
            {
                error ??= e.MessageText;
                continue;
            }

            foreach (string statement in statements)
            {
                await script.WriteAsync($"{statement};\n", cancellation);
            }

            return null;
        }

        return error;
    }
}

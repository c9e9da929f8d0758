using System.Globalization;
using static Redoubt.Gateway.Sessions.State.ParseSettings;

namespace Redoubt.Gateway.Sessions.State;

/// <summary>
/// Gives a backend the prepared statements of a session. Both steps leave the settings of <see cref="ParseSettings"/> reset, and return
/// null or the end of the sentence "The session cannot move because".
/// </summary>
/// <param name="exchange">Sends a batch to the backend, and returns a result for each step.</param>
/// <param name="unnamed">The body of the unnamed statement's Parse message; empty for none.</param>
internal sealed class StatementTransfer(Func<RequestBatch, Task<List<StepResult>>> exchange, SessionState saved, byte[] unnamed)
{
    // Preparing may lose a deadlock, or be cancelled by an administrator.
    private const int MaxPreparations = 5;

    // These are off during a restore, because they are meant for the client's statements. The caller has its own timeout.
    private static readonly string[] Timeouts = ["statement_timeout", "transaction_timeout", "lock_timeout"];

    // For each step that must succeed: what it restores, and whether an error of the statement itself is tolerated.
    private readonly Dictionary<int, (string What, bool IsStatement)> _required = [];
    private RequestBatch _batch = new();
    private ParseSettings? _inForce;

    /// <summary>Prepares each statement under the settings that it was first prepared under. Some may fail, or come out changed.</summary>
    /// <param name="current">The backend's state after its login.</param>
    public Task<string?> PrepareAsync(SessionState current) => RunAsync(isRetry =>
    {
        if (isRetry || current.Statements.Count > 0)
        {
            Require("its prepared statements").Run("DEALLOCATE ALL");
        }

        // Creates the session's custom parameters first, because a SHOW of one cannot be prepared unless it exists.
        foreach (var (name, setting) in saved.Settings)
        {
            bool isCustom = name.Contains('.', StringComparison.Ordinal);
            if (isCustom && setting.Origin != SettingOrigin.Server && !current.Settings.ContainsKey(name))
            {
                _batch.Set(name, null);
            }
        }

        foreach (var statement in InOrder(saved.Statements))
        {
            ApplySettings(statement.Settings, Describe(statement));
            var batch = Require(Describe(statement), isStatement: true);
            if (statement.FromSql)
            {
                batch.Run(statement.Text);
            }
            else
            {
                batch.Parse(statement.Name, statement.Text, Types(statement.ParameterTypes));
            }
        }

        // Nearly always it is a leftover. If it no longer parses it is gone, and its use is an error, as it would have been.
        if (unnamed.Length > 0)
        {
            ApplySettings(saved.UnnamedSettings, "its unnamed prepared statement");
            _batch.Set(ClientEncodingName, saved.UnnamedSettings?.ClientEncoding).Parse(unnamed).Set(ClientEncodingName, Verbatim);
        }
    });

    /// <summary>
    /// A driver keeps the description of a statement, and would misread rows of another shape. So pgshim puts each statement that failed
    /// or changed back as it was, for PostgreSQL to judge at its next use. The unnamed statement is dropped instead.
    /// </summary>
    /// <param name="current">The backend's state after <see cref="PrepareAsync"/>.</param>
    public async Task<string?> ReplaceOutdatedAsync(SessionState current)
    {
        var present = current.Statements.Select(statement => statement.Shape).ToHashSet();
        var outdated = saved.Statements.FindAll(statement => !present.Contains(statement.Shape));
        bool dropsUnnamed = current.UnnamedShape is { } shape && shape != saved.UnnamedShape;
        return outdated.Count == 0 && !dropsUnnamed ? null : await RunAsync(_ =>
        {
            if (dropsUnnamed)
            {
                Require("its unnamed prepared statement").Close("");
            }

            foreach (var statement in InOrder(outdated))
            {
                Require(Describe(statement)).Close(statement.Name);
                ApplySettings(statement.Settings, Describe(statement));
                Require(Describe(statement), isStatement: true).Restore(statement.Line);
            }
        });
    }

    // A Parse of "EXECUTE name" takes its result from a statement of PREPARE.
    private static IEnumerable<PreparedStatement> InOrder(List<PreparedStatement> statements) =>
        statements.OrderByDescending(s => s.FromSql).GroupBy(s => (s.FromSql, s.Settings)).SelectMany(group => group);

    private static string Describe(PreparedStatement statement) => $"its prepared statement \"{statement.Name}\"";

    private static bool IsTransient(StepResult result) => result.SqlState is "55P03" or "57014" or "40P01" or "40001";

    // The other classes of errors are the statement's own: its table, column, function or privilege is gone.
    private static bool IsServerFault(StepResult result) => result.SqlState?[..2] is "40" or "53" or "55" or "57" or "58" or "XX";

    private static uint[] Types(string array) =>
        [.. array.Split(['{', ',', '}'], StringSplitOptions.RemoveEmptyEntries).Select(t => uint.Parse(t, CultureInfo.InvariantCulture))];

    /// <param name="addSteps">Fills the batch. Its argument is true for a retry.</param>
    private async Task<string?> RunAsync(Action<bool> addSteps)
    {
        for (int attempt = 1; ; attempt++)
        {
            _batch = new RequestBatch();
            _inForce = null;
            _required.Clear();
            Array.ForEach(Timeouts, name => _batch.Set(name, "0"));
            _batch.Set(ClientEncodingName, Verbatim);
            addSteps(attempt > 1);
            foreach (string name in Names.Append(ClientEncodingName))
            {
                Require($"its setting \"{name}\"").Set(name, null);
            }

            Array.ForEach(Timeouts, name => _batch.Set(name, null));
            var results = await exchange(_batch);
            if (!results.Exists(IsTransient) || attempt == MaxPreparations)
            {
                return _required
                    .Where(step => step.Value.IsStatement ? IsServerFault(results[step.Key]) : results[step.Key].Error is not null)
                    .Select(step => $"{step.Value.What} cannot be restored: {results[step.Key].Error}").FirstOrDefault();
            }
        }
    }

    /// <returns>The batch, whose next step must succeed.</returns>
    private RequestBatch Require(string what, bool isStatement = false)
    {
        _required[_batch.Steps] = (what, isStatement);
        return _batch;
    }

    // A role that is gone does not matter: PostgreSQL checks privileges and applies row security for the role that executes.
    private void ApplySettings(ParseSettings? settings, string what)
    {
        for (int i = 0; settings is not null && settings != _inForce && i < Names.Count; i++)
        {
            if (Names[i] is Authorization or Role)
            {
                _batch.Set(Names[i], settings.Values[i]);
            }
            else if (settings.Values[i] != _inForce?.Values[i])
            {
                Require(what).Set(Names[i], settings.Values[i]);
            }
        }

        _inForce = settings ?? _inForce;
    }
}

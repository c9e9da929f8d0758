using System.Globalization;

namespace Redoubt.Gateway.Sessions.State;

/// <summary>Reads a session's state from one backend and gives it to another. What the new backend lists afterwards decides.</summary>
/// <param name="exchange">Sends a batch to the backend, and returns a result for each step.</param>
internal sealed class StateTransfer(Func<RequestBatch, Task<List<StepResult>>> exchange)
{
    private const string Encoding = "client_encoding";
    private const string Authorization = "session_authorization";
    private const string Role = "role";

    // With this client encoding the server converts nothing, and texts are in its own encoding, as they were read.
    private const string Verbatim = "SQL_ASCII";

    // A setting may need the session's role, which comes after it, and what the role may see differs from what the login may.
    private const int MaxRounds = 4;

    // A late cancel request or a short statement_timeout may hit a read.
    private const int MaxReads = 3;

    // Preparing may lose a deadlock, or be cancelled by an administrator.
    private const int MaxPreparations = 5;

    // They are meant for the client's statements. The caller bounds the whole restore.
    private static readonly string[] Timeouts = ["statement_timeout", "transaction_timeout", "lock_timeout"];

    // Built-in values that were set to hide what ALTER ROLE or ALTER DATABASE has added.
    private readonly Dictionary<string, string?> _overrides = new(StringComparer.Ordinal);

    /// <summary>The value of <see cref="SessionState.Parameter"/>: empty if the server has none, null if it cannot be read.</summary>
    public async Task<byte[]?> ReadAsync()
    {
        for (int attempt = 0; attempt < MaxReads; attempt++)
        {
            if (await exchange(new RequestBatch().ReadState()) is [{ Error: null } read])
            {
                return read.Value ?? [];
            }
        }

        return null;
    }

    /// <summary>Gives a backend that has just logged in the state of a session.</summary>
    /// <param name="saved">The state.</param>
    /// <param name="unnamed">The body of the unnamed statement's Parse message; empty for none.</param>
    /// <returns>Null if the backend has that state now; otherwise why not, to complete "The session cannot move because".</returns>
    public async Task<string?> RestoreAsync(SessionState saved, byte[] unnamed)
    {
        var current = SessionState.Parse(await ReadAsync());
        var errors = new Dictionary<string, string>(StringComparer.Ordinal);
        if (current.Obstacle is null && current.Login != saved.Login)
        {
            return $"the name of its {(current.Login.Database == saved.Login.Database ? "role" : "database")} now belongs to another one";
        }

        bool prepares = saved.Statements.Count > 0 || unnamed.Length > 0 || current.Statements.Count > 0;
        if (current.Obstacle is null && prepares && await PrepareAsync(saved, unnamed, current.Statements.Count > 0) is { } failure)
        {
            return failure;
        }

        for (int round = 0; current.Obstacle is null; round++)
        {
            var changes = Differences(current, saved, withRemovals: round > 0);
            if (round > 0 && changes.Count == 0)
            {
                return current.Roles == saved.Roles
                    ? await CloseChangedAsync(current, saved)
                    : "the name of a role that it has set now belongs to another one";
            }

            if (round == MaxRounds)
            {
                string name = changes[0].Name;
                return $"its setting \"{name}\" cannot be restored: {errors.GetValueOrDefault(name, "its value would differ")}";
            }

            if (changes.Count > 0)
            {
                await ApplyAsync(changes, current, errors);
            }

            if (changes.Count > 0 || prepares)
            {
                current = SessionState.Parse(await ReadAsync());
            }
        }

        return current.Obstacle.Reason;
    }

    /// <summary>What to set, in the order to set it in. A null value is a reset, which makes a placeholder exist.</summary>
    private List<(string Name, string? Value)> Differences(SessionState current, SessionState saved, bool withRemovals)
    {
        var changes = new List<(string Name, string? Value)>();
        foreach (var (name, wanted) in saved.Settings)
        {
            bool exists = current.Settings.TryGetValue(name, out var found);
            bool differs = wanted.Origin switch
            {
                SettingOrigin.Session => found.Origin != SettingOrigin.Session || found.Value != wanted.Value,
                SettingOrigin.Server => found.Origin is SettingOrigin.Login or SettingOrigin.Session && found.Value != wanted.Value,
                _ => found.Value != wanted.Value,
            };
            if (differs)
            {
                bool resets = (wanted.Origin == SettingOrigin.Reset && !exists)
                    || (wanted.Origin == SettingOrigin.Server && found.Origin == SettingOrigin.Session);
                changes.Add((name, resets ? null : wanted.Value));
            }
        }

        // A login trigger, ALTER ROLE or ALTER DATABASE has added these. A placeholder cannot be removed, so it remains a difference.
        foreach (var (name, found) in current.Settings.Where(found => withRemovals && !saved.Settings.ContainsKey(found.Key)))
        {
            if (found.Origin == SettingOrigin.Login && found.Value != found.BuiltIn)
            {
                changes.Add((name, _overrides[name] = found.BuiltIn));
            }
            else if (found.Origin is SettingOrigin.Session or SettingOrigin.Reset && found.Value != _overrides.GetValueOrDefault(name))
            {
                changes.Add((name, null));
            }
        }

        return [.. changes.OrderBy(change => Rank(change.Name))];
    }

    private static int Rank(string name) => name switch
    {
        Authorization => 1,
        Role => 2,
        "statement_timeout" or "transaction_timeout" or "lock_timeout" or "idle_session_timeout" => 3,
        Encoding => 4,
        _ => 0,
    };

    // A driver keeps the description of a statement's rows, and would misread rows of another shape.
    private async Task<string?> CloseChangedAsync(SessionState current, SessionState saved)
    {
        var wanted = saved.Statements.Select(Shape).ToHashSet();
        var batch = new RequestBatch().Set(Encoding, Verbatim);
        var changed = current.Statements.FindAll(statement => !wanted.Contains(Shape(statement)));
        changed.ForEach(statement => batch.Close(statement.Name));
        batch.Set(Encoding, OwnEncoding(current));
        return changed.Count > 0 && (await exchange(batch)).Find(result => result.Error is not null).Error is { } error
            ? $"a prepared statement whose types have changed cannot be dropped: {error}"
            : null;

        static (string, bool, string, string) Shape(PreparedStatement s) => (s.Name, s.FromSql, s.ParameterTypes, s.ResultTypes);
    }

    private static string? OwnEncoding(SessionState state) =>
        state.Settings.GetValueOrDefault(Encoding) is { Origin: SettingOrigin.Session } encoding ? encoding.Value : null;

    private static bool IsTransient(StepResult result) => result.SqlState is "55P03" or "57014" or "40P01" or "40001";

    // The other classes of errors are the statement's own: its table, column, function or privilege is gone.
    private static bool IsServerFault(StepResult result) => result.SqlState?[..2] is "40" or "53" or "55" or "57" or "58" or "XX";

    private static uint[] Types(string array) =>
        [.. array.Split(['{', ',', '}'], StringSplitOptions.RemoveEmptyEntries).Select(t => uint.Parse(t, CultureInfo.InvariantCulture))];

    private async Task ApplyAsync(List<(string Name, string? Value)> changes, SessionState current, Dictionary<string, string> errors)
    {
        var batch = new RequestBatch().Set(Encoding, Verbatim);
        changes.ForEach(change => batch.Set(change.Name, change.Value));
        if (changes[^1].Name != Encoding)
        {
            batch.Set(Encoding, OwnEncoding(current));
        }

        foreach (var (change, result) in changes.Zip((await exchange(batch)).Skip(1)))
        {
            if (result.Error is not null)
            {
                errors[change.Name] = result.Error;
            }
        }
    }

    /// <summary>
    /// Prepares each statement under the settings that it was first prepared under, and resets those afterwards. One that no longer parses
    /// is left out, so that only its own use fails.
    /// </summary>
    private async Task<string?> PrepareAsync(SessionState saved, byte[] unnamed, bool hasOthers, int attempt = 1)
    {
        var batch = new RequestBatch();
        var required = new Dictionary<int, string>();
        var statementSteps = new HashSet<int>();
        ParseSettings? inForce = null;
        Array.ForEach(Timeouts, name => batch.Set(name, "0"));
        batch.Set(Encoding, Verbatim);
        if (hasOthers)
        {
            required[batch.Steps] = "its prepared statements";
            batch.Run("DEALLOCATE ALL");
        }

        // A Parse of "EXECUTE name" takes its result from a statement of PREPARE.
        var groups = saved.Statements.OrderByDescending(s => s.FromSql).GroupBy(s => (s.FromSql, s.Settings));
        foreach (var statement in groups.SelectMany(group => group))
        {
            string what = $"its prepared statement \"{statement.Name}\"";
            Adopt(statement.Settings, what);
            required[batch.Steps] = what;
            statementSteps.Add(batch.Steps);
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
            Adopt(saved.UnnamedSettings, "its unnamed prepared statement");
            batch.Set(Encoding, saved.UnnamedSettings?.ClientEncoding).Parse(unnamed).Set(Encoding, Verbatim);
        }

        foreach (string name in ParseSettings.Names.Append(Encoding))
        {
            required[batch.Steps] = $"its setting \"{name}\"";
            batch.Set(name, null);
        }

        Array.ForEach(Timeouts, name => batch.Set(name, null));
        var results = await exchange(batch);
        if (results.Exists(IsTransient) && attempt < MaxPreparations)
        {
            return await PrepareAsync(saved, unnamed, hasOthers: true, attempt + 1);
        }

        return required
            .Where(step => statementSteps.Contains(step.Key) ? IsServerFault(results[step.Key]) : results[step.Key].Error is not null)
            .Select(step => $"{step.Value} cannot be restored: {results[step.Key].Error}").FirstOrDefault();

        // A role that is gone does not matter: PostgreSQL checks privileges and applies row security for the role that executes.
        void Adopt(ParseSettings? settings, string what)
        {
            for (int i = 0; settings is not null && settings != inForce && i < ParseSettings.Names.Count; i++)
            {
                string name = ParseSettings.Names[i];
                if (name is Authorization or Role)
                {
                    batch.Set(name, settings.Values[i]);
                }
                else if (settings.Values[i] != inForce?.Values[i])
                {
                    required[batch.Steps] = what;
                    batch.Set(name, settings.Values[i]);
                }
            }

            inForce = settings ?? inForce;
        }
    }
}

using static Redoubt.Gateway.Sessions.State.ParseSettings;

namespace Redoubt.Gateway.Sessions.State;

/// <summary>Reads a session's state from one backend, restores it on another, and verifies it by reading it back.</summary>
/// <param name="exchange">Sends a batch to the backend, and returns a result for each step.</param>
internal sealed class StateTransfer(Func<RequestBatch, Task<List<StepResult>>> exchange)
{
    // Settings are applied in rounds until none differs. A setting may need the session's role, which is set after it, and that role may
    // see other settings than the login role.
    private const int MaxRounds = 4;

    // A read of the state is retried, because a late cancel request or a short statement_timeout may hit it.
    private const int MaxReads = 3;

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

        if (current.Obstacle is null && (saved.Statements.Count > 0 || unnamed.Length > 0 || current.Statements.Count > 0))
        {
            var statements = new StatementTransfer(exchange, saved, unnamed);
            if (await statements.PrepareAsync(current) is { } failure)
            {
                return failure;
            }

            current = SessionState.Parse(await ReadAsync());
            if (current.Obstacle is null && await statements.ReplaceOutdatedAsync(current) is { } refusal)
            {
                return refusal;
            }
        }

        // The first round only sets. Later ones also remove what the session did not have, and at least one of them must find no
        // difference.
        for (int round = 0; current.Obstacle is null; round++)
        {
            var changes = Differences(current, saved, withRemovals: round > 0);
            if (round > 0 && changes.Count == 0)
            {
                return current.Roles == saved.Roles
                    ? await FinishAsync(current, saved)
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
                current = SessionState.Parse(await ReadAsync());
            }
        }

        return current.Obstacle.Reason;
    }

    /// <summary>
    /// Lists the settings to change, in the order in which to set them. A null value is a reset, which also creates a placeholder: a custom
    /// parameter that no module defines.
    /// </summary>
    private List<(string Name, string? Value)> Differences(SessionState current, SessionState saved, bool withRemovals)
    {
        var changes = new List<(string Name, string? Value)>();
        foreach (var (name, wanted) in saved.Settings)
        {
            bool exists = current.Settings.TryGetValue(name, out var found);

            // A value from the server's configuration may have changed since. It differs only if the login or a SET now overrides it.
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

    /// <summary>The order of settings: ordinary ones first, then the roles, the timeouts, and the client's encoding.</summary>
    private static int Rank(string name) => name switch
    {
        Authorization => 1,
        Role => 2,
        "statement_timeout" or "transaction_timeout" or "lock_timeout" or "idle_session_timeout" => 3,
        ClientEncodingName => 4,
        _ => 0,
    };

    /// <summary>Restores what <c>RESET</c> gives, and what the session knows of unlogged relations. No value in force changes.</summary>
    private async Task<string?> FinishAsync(SessionState current, SessionState saved)
    {
        // Defaults are compared only now, because the roles decide which settings a state lists. Only defaults of the login are restored,
        // since the server's configuration may change.
        List<(string What, string Line)> steps = [];
        foreach (string name in saved.Defaults.Keys.Union(current.Defaults.Keys))
        {
            var (wanted, found) = (saved.Defaults.GetValueOrDefault(name), current.Defaults.GetValueOrDefault(name));
            string value = wanted.Value ?? found.BuiltIn ?? "";
            if ((wanted.Origin == SettingOrigin.Login || found.Origin == SettingOrigin.Login) && value != found.Value)
            {
                steps.Add(($"the default of its setting \"{name}\"", SessionState.DefaultLine(name, value)));
            }
        }

        steps.Add(("its view of unlogged tables", saved.GenerationLine));
        string? failure = null;
        for (int attempt = 0; attempt < MaxReads && (attempt == 0 || failure is not null); attempt++)
        {
            var results = await exchange(steps.Aggregate(new RequestBatch(), (batch, step) => batch.Restore(step.Line)));
            failure = steps.Zip(results).Where(step => step.Second.Error is not null)
                .Select(step => $"{step.First.What} cannot be restored: {step.Second.Error}").FirstOrDefault();
        }

        return failure;
    }

    /// <summary>The client encoding that the session has set itself; null if it has the default.</summary>
    private static string? OwnEncoding(SessionState state) =>
        state.Settings.GetValueOrDefault(ClientEncodingName) is { Origin: SettingOrigin.Session } encoding ? encoding.Value : null;

    private async Task ApplyAsync(List<(string Name, string? Value)> changes, SessionState current, Dictionary<string, string> errors)
    {
        // The values are in the server's encoding, so conversion is off during the batch. Its last step sets the encoding again.
        var batch = new RequestBatch().Set(ClientEncodingName, Verbatim);
        changes.ForEach(change => batch.Set(change.Name, change.Value));
        if (changes[^1].Name != ClientEncodingName)
        {
            batch.Set(ClientEncodingName, OwnEncoding(current));
        }

        foreach (var (change, result) in changes.Zip((await exchange(batch)).Skip(1)))
        {
            if (result.Error is not null)
            {
                errors[change.Name] = result.Error;
            }
        }
    }
}

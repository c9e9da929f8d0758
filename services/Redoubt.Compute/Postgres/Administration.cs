using System.Diagnostics;
using Npgsql;
using Redoubt.Compute.Access;
using Redoubt.Compute.Configuration;
using Redoubt.Control.Postgres;
using Redoubt.Control.Status;
using Redoubt.Postgres.Queries;
using Redoubt.Processes;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// The agent's own SQL in one life of PostgreSQL: passwords and declarations before anybody else gets in, and reloads. The volume records
/// what was applied. What fails is told in the status and tried again; it ends nothing.
/// </summary>
internal sealed class Administration(
    ComputeOptions options, AppliedFacts applied, AgentLogin login, ServerFiles files, DataDirectory directory, ServerSettings settings,
    ServerStatus status, ILogger logger) : IAsyncDisposable
{
    private static readonly TimeSpan ComparePeriod = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LookPause = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan KnockFor = TimeSpan.FromSeconds(30);
    private readonly SemaphoreSlim _oneAtATime = new(1);
    private readonly Accounts _accounts = new(options, applied);
    private NpgsqlConnection? _early;

    /// <summary>True when there is something to apply or to record: until then only the agent gets in.</summary>
    public bool ComesFirst => (HasWishes && !IsApplied) || !settings.IsRecorded;

    /// <summary>Passwords and declarations are known to be in force from before a sleep, so the start leaves them alone.</summary>
    public bool IsApplied { get; init; }

    private Declarations Declarations => new(options, login, _accounts, applied);

    private bool HasWishes => _accounts.AreConfigured || !Declarations.AreNone;

    /// <summary>Logs in before anybody else; for <see cref="LetInAsync"/>.</summary>
    /// <exception cref="LockedOutException">PostgreSQL lets no superuser in.</exception>
    public async Task EnterAsync(PostgresServer server, CancellationToken cancellationToken) =>
        _early ??= await RetryAsync(server, () => login.OpenAsync(cancellationToken), e => e is not LockedOutException, cancellationToken).ConfigureAwait(false);

    /// <summary>Puts the passwords and declarations in force, then opens the server to everybody. Returns early when the server ends.</summary>
    public async Task LetInAsync(PostgresServer server, CancellationToken cancellationToken)
    {
        await RetryAsync(
            server,
            async () =>
            {
                var connection = _early ??= await login.OpenAsync(cancellationToken).ConfigureAwait(false);
                try
                {
                    status.AdministrationProblem = "";
                    if (ComesFirst)
                    {
                        await ApplyAsync(connection, cancellationToken).ConfigureAwait(false);
                    }

                    files.AdmitClients();
                    return true;
                }
                finally
                {
                    _early = null;
                    await connection.DisposeAsync().ConfigureAwait(false);
                }
            },
            _ => true,
            cancellationToken).ConfigureAwait(false);
        foreach (string problem in new[] { status.AdministrationProblem, status.DeclarationProblem }.Where(problem => problem.Length > 0))
        {
            logger.AdministrationFailed(problem);
        }
    }

    /// <summary>Keeps the reported differences up to date, until the server stops. It costs an idle server no session.</summary>
    public async Task WatchAsync(Func<ulong> vdl, CancellationToken stop)
    {
        for (ulong compared = vdl(); ;)
        {
            await Cadence.WaitAsync(ComparePeriod, stop).ConfigureAwait(false);
            await _oneAtATime.WaitAsync(stop).ConfigureAwait(false);
            try
            {
                // A problem has reloads of its own.
                if (vdl() is var now && now != compared && HasWishes && status.AdministrationProblem + status.DeclarationProblem == "")
                {
                    await using var connection = await login.OpenAsync(stop).ConfigureAwait(false);
                    await ApplyAsync(connection, stop).ConfigureAwait(false);
                    compared = now;
                }
            }
            catch (Exception e) when (IsFailure(e))
            {
                // Clients may have taken every connection. The next period tries again.
            }
            finally
            {
                _oneAtATime.Release();
            }
        }
    }

    /// <summary>Takes changed files: parameters and pg_hba.conf when PostgreSQL takes all of them, the certificate for clients, then passwords.</summary>
    /// <returns>False when it must be tried again; why is in the status.</returns>
    public async Task<bool> ReloadAsync(PostgresServer server, CancellationToken cancellationToken)
    {
        await _oneAtATime.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await using var connection = await KnockAsync(server, cancellationToken).ConfigureAwait(false);
            bool taken = await settings.ChangeAsync(() => HbaComplaintAsync(connection, cancellationToken), cancellationToken).ConfigureAwait(false);
            files.WriteConfiguration(directory, settings);
            await ReloadAndWaitAsync(server, connection, cancellationToken).ConfigureAwait(false);
            if (taken)
            {
                var pending = await PendingRestartAsync(connection, cancellationToken).ConfigureAwait(false);
                settings.Reloaded(pending);

                // First the record: whoever sees the list may restart the server, which falls back to it.
                await RecordSettingsAsync(connection, cancellationToken).ConfigureAwait(false);
                status.PendingRestart = pending;
                logger.Reloaded(status.PendingRestart.Count == 0 ? "none" : string.Join(", ", status.PendingRestart));
            }

            await ApplyAsync(connection, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (IsFailure(e) && server.Exited.IsCompleted)
        {
            return false; // with the next one
        }
        catch (Exception e) when (IsFailure(e))
        {
            status.AdministrationProblem = $"The configuration is not applied yet: {e.Message}";
        }
        finally
        {
            _oneAtATime.Release();
        }

        if (status.AdministrationProblem.Length > 0)
        {
            logger.AdministrationFailed(status.AdministrationProblem);
        }

        return status.AdministrationProblem.Length == 0 && status.DeclarationProblem.Length == 0;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_early is not null)
        {
            await _early.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>What can go wrong with a server, a socket or a file, and be right later.</summary>
    internal static bool IsFailure(Exception e) => AgentLogin.IsFailure(e) || e is UnauthorizedAccessException or ConfigurationException;

    /// <summary>Makes the postmaster read its files, and waits until it has: whoever connects from now on finds them in force.</summary>
    /// <remarks>The postmaster tells its children to read the files after it has begun to read them itself, and takes no connection before it is done.</remarks>
    private static async Task ReloadAndWaitAsync(PostgresServer server, NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("SELECT pg_catalog.pg_conf_load_time()::text", connection);
        object? before = await command.ExecuteScalarAsync(cancellationToken).ConfigureAwait(false);
        server.Reload();
        while (!server.Exited.IsCompleted && Equals(await command.ExecuteScalarAsync(cancellationToken).ConfigureAwait(false), before))
        {
            await Task.Delay(LookPause, cancellationToken).ConfigureAwait(false);
        }
    }

    private static Task<List<string>> PendingRestartAsync(NpgsqlConnection connection, CancellationToken cancellationToken) =>
        connection.TextsAsync(
            "SELECT DISTINCT f.name FROM pg_catalog.pg_file_settings f JOIN pg_catalog.pg_settings s ON s.name = pg_catalog.lower(f.name) "
            + "WHERE f.error IS NOT NULL AND NOT f.applied AND s.context = 'postmaster' ORDER BY 1",
            cancellationToken);

    /// <summary>Applies the changes of the passwords and the declarations, and records them with the settings.</summary>
    private async Task ApplyAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await RecordSettingsAsync(connection, cancellationToken).ConfigureAwait(false);
        var passwords = _accounts.AreConfigured ? await _accounts.ApplyAsync(connection, cancellationToken).ConfigureAwait(false) : new();
        var declared = new Findings();
        var readAt = DateTimeOffset.UtcNow;
        try
        {
            declared = Declarations.AreNone ? declared : await Declarations.ApplyAsync(connection, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (IsFailure(e))
        {
            declared.Problems.Add($"Roles, databases and extensions are not as declared yet: {e.Message}");
        }

        if (applied.IsChanged)
        {
            await RecordLog.WriteAsync(connection, directory, AppliedFacts.Path, applied.Encode(), cancellationToken).ConfigureAwait(false);
            applied.IsChanged = false;
        }

        status.AdministrationProblem = string.Join(' ', passwords.Problems);
        status.DeclarationProblem = string.Join(' ', declared.Problems);
        status.ChangedBySql = [.. passwords.Differences, .. declared.Differences];
        status.Declarations = new(
            readAt,
            [.. declared.Problems, .. declared.Dropped.Select(gone => $"The {gone}; create it by SQL, or take it out of the manifest.")]);
    }

    private Task RecordSettingsAsync(NpgsqlConnection connection, CancellationToken cancellationToken) =>
        settings.RecordAsync((path, contents) => RecordLog.WriteAsync(connection, directory, path, contents, cancellationToken));

    /// <summary>Writes the files that would be in force and asks what PostgreSQL has against pg_hba.conf, before the postmaster reads it.</summary>
    private Task<RejectedParameter?> HbaComplaintAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        files.WriteConfiguration(directory, settings);
        return HbaCheck.ComplaintAsync(connection, cancellationToken);
    }

    /// <summary>Logs in. Where clients take every slot as soon as it is free, one try in some seconds would seldom get one.</summary>
    private async Task<NpgsqlConnection> KnockAsync(PostgresServer server, CancellationToken cancellationToken)
    {
        for (long began = Stopwatch.GetTimestamp(); ;)
        {
            try
            {
                return await login.OpenAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (NpgsqlException e) when (e.IsTransient && !server.Exited.IsCompleted && Stopwatch.GetElapsedTime(began) < KnockFor)
            {
                await Task.Delay(FirstPause, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Tries until it succeeds or the server ends, then with the default.</summary>
    private async Task<T?> RetryAsync<T>(PostgresServer server, Func<Task<T>> attempt, Func<Exception, bool> mayPass, CancellationToken cancellationToken)
    {
        for (var pause = FirstPause; !server.Exited.IsCompleted; pause = pause * 2 < LongestPause ? pause * 2 : LongestPause)
        {
            try
            {
                return await attempt().ConfigureAwait(false);
            }
            catch (Exception e) when (IsFailure(e) && mayPass(e))
            {
                await Task.WhenAny(server.Exited, Task.Delay(pause, cancellationToken)).ConfigureAwait(false);
                cancellationToken.ThrowIfCancellationRequested();
                if (!server.Exited.IsCompleted)
                {
                    status.AdministrationProblem = $"Passwords and settings are not in force yet, and clients are refused until they are: {e.Message}";
                    status.Set(ProcessStates.Recovering, status.AdministrationProblem);
                    logger.AdministrationFailed(status.AdministrationProblem);
                }
            }
        }

        return default;
    }
}

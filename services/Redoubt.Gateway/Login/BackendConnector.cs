using System.Diagnostics;
using Redoubt.Control.Gateway;
using Redoubt.Gateway.Hba;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Startup;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Login;

/// <summary>Opens the backends of one session: the first at its login, and another after each move. One call at a time.</summary>
internal sealed class BackendConnector(Route route, StartupPacket startup, HbaRequest request, ISessions sessions, GatewayOptions options)
{
    // The functions of PostgreSQL that raise 53300 at a role's and at a database's connection limit.
    private const string RoleLimit = "InitializeSessionUserId";
    private const string DatabaseLimit = "CheckMyDatabase";

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(25);

    /// <summary>How long a new client waits for a session to become idle when PostgreSQL has no connection left.</summary>
    private static readonly TimeSpan FullServerTimeout = TimeSpan.FromSeconds(2);

    private readonly Credentials _credentials = new(route, request, options.Volume);

    public Route Route => route;

    public StartupPacket Startup => startup;

    public HbaRequest Request => request;

    /// <summary>False when the client's password was relayed, so that no other backend can be opened.</summary>
    public bool CanReconnect => !_credentials.WasRelayed;

    private bool MayQueue => CanReconnect && startup.Replication == ReplicationMode.None && route.Primary?.State.Pool is not null;

    /// <summary>
    /// Opens another backend within <see cref="GatewayOptions.WaitTimeout"/>. It waits for a ready primary, wakes a sleeping one, checks
    /// the client's rule and verifier again, closes an idle backend at 53300, and retries while PostgreSQL is unreachable.
    /// </summary>
    /// <exception cref="RefusedException">The session gets no backend; this is the only failure besides cancellation.</exception>
    public Task<Backend> OpenAsync(CancellationToken cancellation) => OpenAsync(prompt: null, known: null, cancellation);

    /// <summary>Tries once to open a pooled session's backend on a replica. The primary's pg_hba.conf and verifier apply.</summary>
    /// <remarks>It may run concurrently with another call, because this object does not change after the client's login.</remarks>
    public async Task<Backend> OpenOnReplicaAsync(Primary replica, CancellationToken cancellation)
    {
        var login = (route.Primary is { } primary ? await primary.Link.AskAsync(startup.User, cancellation) : null)
            ?? throw Unavailable("its agent cannot look up roles");
        var decision = await _credentials.AdmitAsync(login, prompt: null, cancellation);
        return await new BackendLogin(route, _credentials, login, prompt: null).RunAsync(replica, startup, decision, cancellation);
    }

    /// <summary>Authenticates a new client, without waking a database whose logins are known, and opens its first backend.</summary>
    /// <param name="authenticated">Called when the gateway's own checks have passed.</param>
    /// <returns>The backend. The caller must call <see cref="Route.EndLogin"/>.</returns>
    public async Task<Backend> LogInAsync(ClientPrompt prompt, Action authenticated, CancellationToken cancellation)
    {
        try
        {
            return await AuthenticateAsync(prompt, authenticated, cancellation);
        }
        catch (RefusedException) when (_credentials.FailedScram is { } login)
        {
            await new FailedLogin(route, startup, login, request, options).HandleAsync(cancellation);
            throw;
        }
    }

    private static RefusedException Unavailable(string reason) =>
        new(SqlStates.CannotConnectNow, $"the database is not accepting connections: {reason}");

    private async Task<Backend> AuthenticateAsync(ClientPrompt prompt, Action authenticated, CancellationToken cancellation)
    {
        // The source is the primary that has described the role; null if the role is known from before the database fell asleep.
        var sleeping = route.FindSleepingLogin(startup.User);
        var (login, source) = sleeping is not null ? (sleeping, null) : await LookUpRoleAsync(cancellation);
        prompt.RequireTlsVersion(route.Policy);
        var decision = await _credentials.AdmitAsync(login, prompt, cancellation);
        if (source is null && !login.CanLogIn)
        {
            // PostgreSQL is not woken to refuse it.
            if (decision.Method != LoginMethod.Relayed)
            {
                throw new RefusedException(
                    SqlStates.InvalidAuthorization, $"role \"{startup.User}\" does not exist or is not permitted to log in");
            }

            await prompt.AskAsync(ClientPrompt.Request(AuthenticationCodes.Password, []));
            await Task.Delay(route.Policy.FailureDelayMs, cancellation);
            throw Credentials.WrongPassword(startup.User);
        }

        if (decision.Method != LoginMethod.Relayed)
        {
            authenticated();
        }

        if (decision.Method == LoginMethod.Relayed || !MayQueue || !route.LoginQueues.Has(new(startup.User, startup.Database)))
        {
            try
            {
                return await OpenAsync(prompt, source is null ? null : (login, source), cancellation);
            }
            catch (RefusedException e) when (e.SqlState == SqlStates.TooManyConnections && MayQueue)
            {
                // A pooled session needs its own backend only briefly, so it queues for one.
            }
        }

        return await QueueAsync(prompt, cancellation);
    }

    /// <summary>Waits in the login queue. Fails when this gateway's pools can give up no backend, or after the wait timeout.</summary>
    private async Task<Backend> QueueAsync(ClientPrompt prompt, CancellationToken cancellation)
    {
        var waited = Stopwatch.StartNew();
        using var turn = route.LoginQueues.Join(new(startup.User, startup.Database));
        await turn.WaitAsync(cancellation);
        while (true)
        {
            try
            {
                var backend = await OpenAsync(prompt, known: null, cancellation);
                turn.NoteProgress();
                return backend;
            }
            catch (RefusedException e) when (e.SqlState == SqlStates.TooManyConnections && MayQueue && waited.Elapsed < options.WaitTimeout)
            {
                if (await ShedAsync(e, cancellation))
                {
                    turn.NoteProgress();
                }
                else if (turn.Stalled > FullServerTimeout)
                {
                    throw;
                }
                else
                {
                    await Task.Delay(RetryDelay, cancellation);
                }
            }
        }
    }

    private Task<bool> ShedAsync(RefusedException limit, CancellationToken cancellation) => sessions.ShedAsync(
        this, limit.Routine == RoleLimit ? startup.User : null, limit.Routine == DatabaseLimit ? startup.Database : null, cancellation);

    private async Task<(RoleLogin Login, Primary? Source)> LookUpRoleAsync(CancellationToken cancellation)
    {
        var waited = Stopwatch.StartNew();
        do
        {
            var primary = await route.WaitAsync(options.WaitTimeout - waited.Elapsed, cancellation);
            using var attempt = BeginAttempt(primary, cancellation);
            try
            {
                if (await primary.Link.AskAsync(startup.User, attempt.Token) is { } login)
                {
                    return (login, primary);
                }
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                continue;
            }

            await Task.Delay(RetryDelay, cancellation);
        }
        while (waited.Elapsed < options.WaitTimeout);

        throw Unavailable("its agent cannot look up roles");
    }

    private async Task<Backend> OpenAsync(ClientPrompt? prompt, (RoleLogin Login, Primary Source)? known, CancellationToken cancellation)
    {
        var waited = Stopwatch.StartNew();
        TimeSpan? fullSince = null;
        for (int attempts = 1; ; attempts++)
        {
            var primary = await route.WaitAsync(options.WaitTimeout - waited.Elapsed, cancellation);
            var login = attempts == 1 && ReferenceEquals(known?.Source, primary) ? known?.Login : null;
            RefusedException failure;
            try
            {
                return await AttemptAsync(primary, prompt, login, cancellation);
            }
            catch (RefusedException e) when (e.SqlState is SqlStates.CannotConnectNow or SqlStates.AdminShutdown or SqlStates.CrashShutdown)
            {
                failure = e;
            }
            catch (RefusedException e) when (e.SqlState == SqlStates.TooManyConnections && CanReconnect)
            {
                failure = e;

                // The limits of a role, of a database and of WAL senders are not lifted by closing somebody else's backend.
                bool serverIsFull = e.Routine is not (RoleLimit or DatabaseLimit) && startup.Replication == ReplicationMode.None;
                if (serverIsFull && waited.Elapsed < options.WaitTimeout && await sessions.MakeRoomAsync(route, cancellation))
                {
                    fullSince = null;
                    continue;
                }

                if (prompt is null && MayQueue && waited.Elapsed < options.WaitTimeout && await ShedAsync(e, cancellation))
                {
                    continue;
                }

                fullSince ??= waited.Elapsed;
                if (prompt is not null && (!serverIsFull || MayQueue || waited.Elapsed - fullSince > FullServerTimeout))
                {
                    throw;
                }
            }
            catch (Exception e) when (Connections.IsBroken(e) || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
            {
                failure = Unavailable($"{primary.State.Name} does not answer{(e is OperationCanceledException ? "" : $" ({e.Message})")}");
            }

            if (!CanReconnect || waited.Elapsed >= options.WaitTimeout)
            {
                throw failure;
            }

            if (route.IsReady && ReferenceEquals(route.Primary, primary))
            {
                await Task.Delay(RetryDelay * Math.Min(attempts, 10), cancellation);
            }
        }
    }

    private async Task<Backend> AttemptAsync(Primary primary, ClientPrompt? prompt, RoleLogin? login, CancellationToken cancellation)
    {
        if (prompt is not null && !route.TryBeginLogin(primary))
        {
            throw Unavailable($"{primary.State.Name} is about to stop");
        }

        try
        {
            // The TLS version is checked again, because the database may have woken with other parameters.
            prompt?.RequireTlsVersion(route.Policy);
            if (prompt is not null)
            {
                // The login decides this for the whole session. Reads on replicas need a pooled backend's reports too.
                startup.IsPooled = primary.State is not { Pool: null, Reads: GatewayReads.Primary } && startup.Id is not null;
            }

            using var attempt = BeginAttempt(primary, cancellation);
            login ??= await primary.Link.AskAsync(startup.User, attempt.Token) ?? throw Unavailable("its agent cannot look up roles");
            var decision = await _credentials.AdmitAsync(login, prompt, attempt.Token);
            var backendLogin = new BackendLogin(route, _credentials, login, prompt) { Commits = options.Commits };
            return await backendLogin.RunAsync(primary, startup, decision, attempt.Token);
        }
        catch when (prompt is not null)
        {
            route.EndLogin();
            throw;
        }
    }

    private CancellationTokenSource BeginAttempt(Primary primary, CancellationToken cancellation)
    {
        var attempt = CancellationTokenSource.CreateLinkedTokenSource(cancellation, primary.Replaced);
        attempt.CancelAfter(options.LoginTimeout);
        return attempt;
    }
}

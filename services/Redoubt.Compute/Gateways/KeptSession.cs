using Npgsql;
using Redoubt.Compute.Postgres;

namespace Redoubt.Compute.Gateways;

/// <summary>A briefly cached connection for the agent's frequent, short queries. They run one at a time.</summary>
/// <remarks>
/// It is a WAL sender that streams nothing, so it takes none of <c>max_connections</c> and is not counted in <c>pg_stat_database</c>.
/// Only when <c>max_wal_senders</c> is used up is it an ordinary session.
/// </remarks>
internal sealed class KeptSession(ServerFiles files, AgentLogin login) : IDisposable
{
    /// <summary>DROP DATABASE and CREATE DATABASE … TEMPLATE wait five seconds for other sessions to end.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(30);
    private readonly SemaphoreSlim _turn = new(1);
    private SimpleSession? _session;
    private bool _isWalSender = true;
    private volatile bool _isDisposed;

    /// <summary>Whether an exception means that PostgreSQL cannot be asked now.</summary>
    public static bool IsFailure(Exception e) => AgentLogin.IsFailure(e) || e is UnauthorizedAccessException;

    /// <summary>Runs statements that change nothing; see <see cref="SimpleSession.QueryAsync"/> and <see cref="IsFailure"/>.</summary>
    public async Task<List<List<string?[]>>> QueryAsync(string sql, CancellationToken cancellation)
    {
        using var timeout = cancellation.WithTimeout(QueryTimeout);
        try
        {
            using var turn = await _turn.EnterAsync(timeout.Token).ConfigureAwait(false);
            return await AskAsync(sql, timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new TimeoutException("PostgreSQL does not answer");
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        _ = CloseAsync(null, TimeSpan.Zero);
    }

    private async Task<List<List<string?[]>>> AskAsync(string sql, CancellationToken cancellation)
    {
        while (true)
        {
            bool wasKept = _session is not null;
            var session = _session ??= await OpenAsync(cancellation).ConfigureAwait(false);
            if (!wasKept)
            {
                _ = CloseAsync(session, Lifetime);
            }

            try
            {
                return await session.QueryAsync(sql, cancellation).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                session.Dispose();
                _session = null;
                if (!wasKept || !IsFailure(e))
                {
                    throw; // a kept one may just have been terminated
                }
            }
        }
    }

    private async Task<SimpleSession> OpenAsync(CancellationToken cancellation)
    {
        try
        {
            return await LogInAsync(cancellation).ConfigureAwait(false);
        }
        catch (Npgsql.PostgresException e) when (e.SqlState == PostgresErrorCodes.TooManyConnections)
        {
            _isWalSender = !_isWalSender;
        }
        catch (Npgsql.PostgresException e) when (!e.IsTransient || e.SqlState == PostgresErrorCodes.ObjectNotInPrerequisiteState)
        {
            // The superuser or the database may have been renamed. A login through AgentLogin finds their current names.
            await (await login.OpenAsync(cancellation).ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
        }

        return await LogInAsync(cancellation).ConfigureAwait(false);
    }

    private Task<SimpleSession> LogInAsync(CancellationToken cancellation)
    {
        if (_isDisposed)
        {
            throw new IOException("PostgreSQL is stopping");
        }

        return SimpleSession.OpenAsync(files, login, _isWalSender, cancellation);
    }

    /// <summary>Closes a session after a delay, if it is still the open one. Null closes whichever is open.</summary>
    private async Task CloseAsync(SimpleSession? session, TimeSpan delay)
    {
        await Task.Delay(delay).ConfigureAwait(false);
        await _turn.WaitAsync().ConfigureAwait(false);
        if (session is null || session == _session)
        {
            _session?.Dispose();
            _session = null;
        }

        _turn.Release();
    }
}

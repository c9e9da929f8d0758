using Redoubt.Postgres.Queries;

namespace Redoubt.Compute.Postgres;

/// <summary>A statement that the agent runs on request, one at a time: who asks meanwhile asks again.</summary>
/// <param name="sql">It.</param>
/// <param name="login">The way in.</param>
/// <param name="logger">Told when it fails.</param>
internal sealed class AgentStatement(string sql, AgentLogin login, ILogger logger)
{
    private int _runs;

    /// <summary>Returns when it is done, or could not be. It never throws.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _runs, 1) != 0)
        {
            return;
        }

        try
        {
            await using var connection = await Task.Run(() => login.OpenAsync(cancellationToken), CancellationToken.None).ConfigureAwait(false);
            await connection.ExecuteAsync(sql, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (AgentLogin.IsFailure(e) || e is OperationCanceledException)
        {
            logger.StatementFailed(sql, e.Message);
        }
        finally
        {
            Volatile.Write(ref _runs, 0);
        }
    }
}

using Redoubt.Compute.Postgres;
using Redoubt.Control.Status;

namespace Redoubt.Compute.Primary;

/// <summary>Starts PostgreSQL for a history command, on the agent's socket. Nothing is administered, so the data stays as it was.</summary>
internal sealed class InspectionStart(RunContext run, PreparedServer server)
{
    private readonly AgentLogin _login = server.Postmaster.NewLogin();

    public async Task RunAsync(CancellationToken stop)
    {
        run.WriteConfiguration();
        if (await server.Postmaster.LaunchAsync(stop).ConfigureAwait(false) && await LogInAsync(repairs: true, stop).ConfigureAwait(false))
        {
            await server.Commits.WhenStartIsDurableAsync(stop).ConfigureAwait(false);
            run.Status.Login = _login;
            run.Status.Set(ProcessStates.Ready);
        }
    }

    private async Task<bool> LogInAsync(bool repairs, CancellationToken stop)
    {
        try
        {
            await using var session = await _login.OpenAsync(stop).ConfigureAwait(false);
            return true;
        }
        catch (LockedOutException e) when (repairs)
        {
            return await server.Postmaster.RepairLoginAsync(e, stop).ConfigureAwait(false)
                && await LogInAsync(repairs: false, stop).ConfigureAwait(false);
        }
    }
}

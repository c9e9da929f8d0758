namespace Redoubt.Compute.Life;

/// <summary>What the process does, in one role or the other.</summary>
public interface IAgent
{
    /// <summary>Runs until the end; the result is the exit status (docs/reference/configuration.md).</summary>
    Task<int> RunAsync(CancellationToken stop);

    /// <summary>Takes changed parameters, pg_hba.conf and passwords.</summary>
    /// <returns>False when it must be tried again.</returns>
    Task<bool> ReloadAsync(CancellationToken cancellationToken);
}

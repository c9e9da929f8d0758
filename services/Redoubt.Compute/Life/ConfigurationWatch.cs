using Redoubt.Compute.Configuration;
using Redoubt.Control.Status;
using Redoubt.Processes;

namespace Redoubt.Compute.Life;

/// <summary>
/// Notices new content of the files that <see cref="ComputeOptions"/> names for PostgreSQL and its disk, as a Kubernetes volume brings it, where nobody can send <c>SIGHUP</c>.
/// Looks every two seconds: the files are in many folders, and watching each would take a thread and one of the node's few inotify instances.
/// </summary>
/// <param name="options">Names the files.</param>
/// <param name="status">Says whether PostgreSQL runs.</param>
/// <param name="reload">Takes what is new; false when it must be tried again.</param>
public sealed class ConfigurationWatch(ComputeOptions options, AgentStatus status, Func<CancellationToken, Task<bool>> reload)
{
    private const int LongestWait = 16; // looks
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);
    private string _known = ConfigurationFiles.Read(options);
    private int _wait;
    private int _left;

    /// <summary>Looks until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                await Cadence.WaitAsync(Period, cancellationToken).ConfigureAwait(false);
                await LookAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Ordered.
        }
    }

    /// <summary>
    /// Looks once, and reloads when the content is new and PostgreSQL runs (before that it reads the files itself). A reload that failed is repeated: after
    /// one look, two, four and so on.
    /// </summary>
    public async Task LookAsync(CancellationToken cancellationToken)
    {
        string now = ConfigurationFiles.Read(options);
        bool isNew = now != _known;
        if (_wait == 0 && status.AdministrationProblem.Length + status.DeclarationProblem.Length > 0)
        {
            _wait = _left = 1; // not from a reload
        }

        if (status.State != ProcessStates.Ready || (!isNew && (_wait == 0 || --_left > 0)))
        {
            return;
        }

        _known = now;
        _wait = await reload(cancellationToken).ConfigureAwait(false) ? 0 : isNew || _wait == 0 ? 1 : Math.Min(2 * _wait, LongestWait);
        _left = _wait;
    }
}

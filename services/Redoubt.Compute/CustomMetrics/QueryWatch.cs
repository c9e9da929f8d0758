using Redoubt.Compute.Postgres;
using Redoubt.Processes;

namespace Redoubt.Compute.CustomMetrics;

/// <summary>
/// Keeps the custom queries running while PostgreSQL takes connections, and starts them anew when a file changes. Nothing waits for it,
/// and it never asks for a wake.
/// </summary>
/// <param name="folder">Has the files.</param>
/// <param name="appDatabase">See <see cref="QueryRunner"/>.</param>
/// <param name="currentLogin">Another object for each run of PostgreSQL, and null between them.</param>
/// <param name="results">Gets the series and the errors.</param>
internal sealed class QueryWatch(string folder, string? appDatabase, Func<AgentLogin?> currentLogin, QueryResults results)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    private readonly QueryFolder _files = new(folder);

    public async Task RunAsync(CancellationToken stop)
    {
        _ = _files.Reread();
        while (!stop.IsCancellationRequested)
        {
            results.Reset(_files.Problems);
            var login = currentLogin();
            using var outdated = CancellationTokenSource.CreateLinkedTokenSource(stop);
            var running = login is null ? Task.CompletedTask : RunQueriesAsync(login, [.. _files.Queries.Values], outdated.Token);
            do
            {
                await Cadence.WaitAsync(Period, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            while (!stop.IsCancellationRequested && !_files.Reread() && currentLogin() == login);

            await outdated.CancelAsync().ConfigureAwait(false);
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task RunQueriesAsync(AgentLogin login, List<CustomQuery> queries, CancellationToken cancellation)
    {
        using var runner = new QueryRunner(login, () => currentLogin() == login, appDatabase, results);
        await Task.WhenAll(queries.Select(query => runner.RunAsync(query, cancellation))).ConfigureAwait(false);
    }
}

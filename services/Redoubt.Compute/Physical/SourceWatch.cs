using System.Diagnostics;
using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Migration.Physical;

namespace Redoubt.Compute.Physical;

/// <summary>Checks on the <see cref="ClosedSource"/> after a physical cutover, for as long as the import is ordered.</summary>
internal sealed class SourceWatch(Func<PhysicalSource> source)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10), Limit = TimeSpan.FromSeconds(20);
    private (string? Request, long At)? _last;

    public IReadOnlyList<string> Warnings { get; private set; } = [];

    /// <summary>Checks periodically, and once for each request.</summary>
    public async Task LookAsync(ImportOrder order, CancellationToken cancellation)
    {
        if (_last is var (request, at) && request == order.Request
            && (order.Goal == ImportGoal.Cancel || Stopwatch.GetElapsedTime(at) < Period))
        {
            return;
        }

        using var limit = cancellation.WithTimeout(Limit);
        try
        {
            Warnings = [.. Warnings.Union(await ClosedSource.TendAsync(source(), limit.Token))];
        }
        catch (Exception e) when (e is CliException or NpgsqlException or FormatException or OperationCanceledException)
        {
            // A source that does not answer may be retired.
            cancellation.ThrowIfCancellationRequested();
        }

        _last = (order.Request, Stopwatch.GetTimestamp());
    }
}

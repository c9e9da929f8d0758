using Microsoft.AspNetCore.Http;
using Redoubt.Control.Load;
using Redoubt.WebConsole.Advice;
using Redoubt.WebConsole.Model;

namespace Redoubt.WebConsole.Server;

/// <summary>The documents that the page asks for. <c>Page/types.d.ts</c> has their shapes.</summary>
internal sealed class ConsoleApi(IConsoleSource source) : IAsyncDisposable
{
    private const int MostPoints = 600;
    private const long LongestRangeSeconds = 31 * 24 * 3600;
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _stop = new();
    private readonly TransactionReader _transactions = new(source);
    private readonly Lock _lock = new();
    private Task<Reply>? _cluster;

    /// <summary>Has the code of the first answer compiled while the user opens the address.</summary>
    public void WarmUp() => _ = ClusterAsync();

    /// <summary>A failure of the source becomes its sentence.</summary>
    public async Task<Reply> AnswerAsync(string path, QueryValues query, CancellationToken cancellation)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _stop.Token);
        var token = either.Token;
        try
        {
            return path switch
            {
                "/api/about" => Reply.Json(
                    new { Name = source.Style.Cluster, source.Style.IsKubernetes, Commands = CommandTemplates.Of(source.Style) }),
                "/api/cluster" => await ClusterAsync().WaitAsync(token),
                "/api/branches" => Reply.Json(await source.ReadBranchesAsync(token)),
                "/api/snapshots" => Reply.Json(await source.ReadSnapshotsAsync(token)),
                "/api/load" => Reply.Json(await source.ReadLoadAsync(query.Text("branch"), LoadQueryOf(query), token)),
                "/api/transactions" => await _transactions.ListAsync(query, token),
                "/api/undo" => await _transactions.UndoAsync(query, token),
                "/api/diff" => await _transactions.DiffAsync(query, token),
                _ => Reply.Error(StatusCodes.Status404NotFound, "The console has no such page; open the address that console printed."),
            };
        }
        catch (BadHttpRequestException e)
        {
            return Reply.Error(StatusCodes.Status400BadRequest, e.Message);
        }
        catch (OperationCanceledException)
        {
            return Reply.Error(StatusCodes.Status504GatewayTimeout, "The cluster has not answered in time; check its status.");
        }
        catch (Exception e)
        {
            return Reply.Error(StatusCodes.Status502BadGateway, e.Message);
        }
    }

    /// <summary>Cancels all calls of the source, and waits for a history command to clean up.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _transactions.IdleAsync();
    }

    public ValueTask DisposeAsync()
    {
        _transactions.Dispose();
        _stop.Dispose();
        return ValueTask.CompletedTask;
    }

    private static LoadQuery LoadQueryOf(QueryValues query)
    {
        var to = query.Time("to");
        var from = query.Time("from") ?? (to ?? DateTimeOffset.UtcNow).AddSeconds(-(query.Number("since", 1, LongestRangeSeconds) ?? 3600));
        return to <= from ? throw query.Wrong("to", "a time after the start of the range") : new LoadQuery
        {
            Volume = "",
            From = from,
            To = to,
            By = query.Choice<LoadDimension>("by") ?? LoadDimension.Wait,
            Points = (int?)query.Number("points", 1, MostPoints),
            Instance = query.Text("instance"),
        };
    }

    /// <summary>Tabs that ask while the cluster is being read share that read, so that a slow cluster gets one at a time.</summary>
    private Task<Reply> ClusterAsync()
    {
        lock (_lock)
        {
            return _cluster is { IsCompleted: false } ? _cluster : _cluster = Task.Run(ReadAsync);
        }

        async Task<Reply> ReadAsync()
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
            limit.CancelAfter(StatusTimeout);
            var cluster = await source.ReadClusterAsync(limit.Token);
            return Reply.Json(new { Cluster = cluster, Findings = Verdict.Of(cluster, source.Style) });
        }
    }
}

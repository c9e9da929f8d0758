using Microsoft.AspNetCore.Http;
using Redoubt.Control.Load;
using Redoubt.WebConsole.Advice;
using Redoubt.WebConsole.Model;

namespace Redoubt.WebConsole.Server;

/// <summary>Answers the page's API requests with JSON documents. <c>Page/types.d.ts</c> has their shapes.</summary>
internal sealed class ConsoleApi : IAsyncDisposable
{
    private const int MostPoints = 600;
    private const long LongestRangeSeconds = 31 * 24 * 3600;
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _stop = new();
    private readonly TransactionReader _transactions;
    private readonly IConsoleSource _source;
    private readonly LoadWatch _load;
    private readonly Lock _lock = new();
    private Task<ClusterView>? _cluster;

    public ConsoleApi(IConsoleSource source)
    {
        _source = source;
        _transactions = new TransactionReader(source);
        _load = new LoadWatch((query, stop) => source.ReadLoadAsync(null, query, stop), TimeProvider.System, _stop.Token);
    }

    /// <summary>Runs a first request, so that the JIT compiles its code while the user opens the address.</summary>
    public void WarmUp() => _ = StatusAsync(hasFindings: true);

    /// <summary>Answers one request. An exception of the source becomes an error reply with the exception's message.</summary>
    public async Task<Reply> AnswerAsync(string path, QueryValues query, CancellationToken cancellation)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _stop.Token);
        var token = either.Token;
        try
        {
            return path switch
            {
                "/api/about" => Reply.Json(
                    new { Name = _source.Style.Cluster, _source.Style.IsKubernetes, Commands = CommandTemplates.Of(_source.Style) }),
                "/api/cluster" => await StatusAsync(hasFindings: query.Text("findings") != "no").WaitAsync(token),
                "/api/recent" => ReplyOf(await _load.ReadAsync().WaitAsync(token)),
                "/api/branches" => Reply.Json(await _source.ReadBranchesAsync(token)),
                "/api/snapshots" => Reply.Json(await _source.ReadSnapshotsAsync(token)),
                "/api/load" => Reply.Json(await _source.ReadLoadAsync(query.Text("branch"), LoadQueryOf(query), token)),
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
        await Task.WhenAll(_transactions.IdleAsync(), _load.Idle);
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
        if (to <= from)
        {
            throw query.Wrong("to", "a time after the start of the range");
        }

        return new LoadQuery
        {
            Volume = "",
            From = from,
            To = to,
            By = query.Choice<LoadDimension>("by") ?? LoadDimension.Wait,
            Points = (int?)query.Number("points", 1, MostPoints),
            Instance = query.Text("instance"),
        };
    }

    private static Reply ReplyOf(RecentLoad load) =>
        load.Problem is { } problem ? Reply.Error(StatusCodes.Status502BadGateway, problem) : Reply.Json(load.Report);

    /// <summary>The findings need the load history, so a page that does not show them does not ask for them.</summary>
    private async Task<Reply> StatusAsync(bool hasFindings)
    {
        var load = hasFindings ? _load.PeekAsync() : null;
        var cluster = await ClusterAsync();
        return Reply.Json(new { Cluster = cluster, Findings = load is null ? null : Verdict.Of(cluster, _source.Style, await load) });
    }

    /// <summary>Tabs that ask while the cluster is being read share that read, so that a slow cluster gets one at a time.</summary>
    private Task<ClusterView> ClusterAsync()
    {
        lock (_lock)
        {
            return _cluster is { IsCompleted: false } ? _cluster : _cluster = Task.Run(ReadAsync);
        }

        async Task<ClusterView> ReadAsync()
        {
            using var limit = _stop.Token.WithTimeout(StatusTimeout);
            return await _source.ReadClusterAsync(limit.Token);
        }
    }
}

using System.Diagnostics;
using Redoubt.Control.Imports;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;

namespace Redoubt.Local.Imports;

/// <summary>Asks a cluster's supervisor for the steps of an import or export, and waits for the agent's answer to each.</summary>
/// <param name="show">Gets each status during a wait.</param>
internal sealed class ImportClient(ClusterPaths paths, Action<ImportStatus> show)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    /// <summary>How long a command waits for a silent primary, and through an error. The agent keeps retrying afterwards.</summary>
    private static readonly TimeSpan SilenceLimit = TimeSpan.FromMinutes(3), ErrorLimit = TimeSpan.FromSeconds(30);

    private string Name => paths.TryLoad()?.Name ?? Path.GetFileName(paths.Folder);

    private string SeeStatus => $"see ./redoubt import status {paths.Options(Name)}";

    public static string NewId() => Guid.NewGuid().ToString("N");

    public static ImportOrder NewOrder(ImportGoal goal) => new() { Id = NewId(), Request = NewId(), Goal = goal };

    public static CliException None(string name, ClusterPaths paths) => CliException.NotFound(
        $"{name} has no import or export under way", $"begin one with ./redoubt import start {paths.Options(name)} --from URI");

    /// <summary>The status now, or the last one of a cluster that does not run; null: there is none.</summary>
    public static async Task<ImportStatus?> ReadAsync(ClusterPaths paths, CancellationToken cancellation)
    {
        var folder = new ImportFolder(paths);
        if (folder.Order is null)
        {
            return folder.Status is { IsSettled: true } ended ? ended : null;
        }

        var answer = await ControlClient.TryAskAsync(paths, new ControlRequest.OnImport(new(ImportVerb.Show)), cancellation);
        return answer?.Import!.Status ?? folder.Status;
    }

    /// <summary>Runs a check, and leaves the cluster as it was.</summary>
    public async Task<ImportStatus> CheckAsync(ImportOrder order, string uri, CancellationToken cancellation)
    {
        try
        {
            return await AwaitAsync(await AskAsync(new(ImportVerb.Begin, order, uri), cancellation), ImportGoal.Check, cancellation);
        }
        finally
        {
            await ForgetAsync(order.Id);
        }
    }

    /// <summary>Returns when the copy is under way, or is refused. A refusal leaves the cluster as it was.</summary>
    /// <param name="order">Null if the order was saved before the cluster started.</param>
    /// <param name="uri">The other server's URI, with the password.</param>
    /// <param name="cancellation">Ends the wait, not the import.</param>
    public async Task<ImportStatus> StartAsync(ImportOrder? order, string uri, CancellationToken cancellation)
    {
        var begun = await AskAsync(new(order is null ? ImportVerb.Show : ImportVerb.Begin, order, uri), cancellation);
        var status = await AwaitAsync(begun, ImportGoal.Follow, cancellation);
        if (status.Phase == ImportPhases.Refused)
        {
            await ForgetAsync(status.Id!);
        }

        return status;
    }

    /// <summary>Waits for the end of the first copy.</summary>
    public async Task<ImportStatus> CopiedAsync(CancellationToken cancellation) =>
        (await UntilAsync(answer => answer is { Order: null } or { IsReported: true, Status.IsCopying: false }, cancellation)).Status
        ?? throw None(Name, paths);

    /// <summary>Waits for the end of the first copy, and compares every row.</summary>
    public async Task<ImportVerification> VerifyAsync(CancellationToken cancellation)
    {
        _ = await UntilAsync(answer => answer is not { Order: not null, Status.IsCopying: true }, cancellation);
        var asked = await AskAsync(new(ImportVerb.Verify), cancellation);
        string? request = asked.Order?.VerifyRequest;
        var last = await UntilAsync(answer => request is null || answer.Order?.VerifyRequest != request, cancellation);
        return last is { Order: not null, Status.Verification: { } result } ? result : throw None(Name, paths);
    }

    /// <summary>Cuts over, or back. If the wait ends early, the request is withdrawn: it must not take effect unattended.</summary>
    /// <exception cref="CliException">It is refused, or stalls.</exception>
    public async Task<ImportStatus> CutOverAsync(ImportOrder wanted, CancellationToken cancellation)
    {
        var asked = await AskAsync(new(ImportVerb.Steer, wanted), CancellationToken.None);
        ImportStatus status;
        try
        {
            status = await AwaitAsync(asked, wanted.Goal, cancellation);
        }
        catch (Exception e) when (e is CliException or OperationCanceledException)
        {
            var withdrawal = new ImportRequest(ImportVerb.Steer, NewOrder(ImportGoal.Follow), IfRequest: wanted.Request);
            var answer = await ControlClient.TryAskAsync(paths, new ControlRequest.OnImport(withdrawal), CancellationToken.None);
            Console.Error.WriteLine(answer is not null
                ? $"The request is withdrawn, unless the servers have changed roles already; {SeeStatus}"
                : "The request stays in force, and is carried out when the cluster is started.");
            throw;
        }

        return status.HasReached(wanted.Goal) == true ? status : throw new CliException(status.Failure());
    }

    /// <summary>Removes what the import has on the other server, and then its order and password.</summary>
    /// <exception cref="CliException">The other server or the primary does not answer. The agent goes on trying.</exception>
    public async Task<ImportStatus> CancelAsync(CancellationToken cancellation)
    {
        var now = await AskAsync(new(ImportVerb.Show), cancellation);
        return now is { Order: null, Status: { } ended } ? ended : await AwaitAsync(
            await AskAsync(new(ImportVerb.Steer, NewOrder(ImportGoal.Cancel)), cancellation), ImportGoal.Cancel, cancellation);
    }

    public Task ForgetAsync(string id) => AskAsync(new(ImportVerb.Forget, new ImportOrder { Id = id }), CancellationToken.None);

    private async Task<ImportStatus> AwaitAsync(ImportAnswer asked, ImportGoal goal, CancellationToken cancellation)
    {
        string? request = asked.Status?.Request;
        var last = await UntilAsync(
            answer => answer.Status is not { } status || status.Request != request || status.HasReached(goal) is not null, cancellation);
        return last.Status is { } result && result.Request == request ? result
            : throw new CliException($"Another command has taken over", SeeStatus);
    }

    /// <summary>Polls the status until the condition holds. Throws if the primary stays silent, or a problem lasts, too long.</summary>
    private async Task<ImportAnswer> UntilAsync(Func<ImportAnswer, bool> isDone, CancellationToken cancellation)
    {
        var silent = Stopwatch.StartNew();
        var failing = Stopwatch.StartNew();
        for (; ; await Task.Delay(Interval, cancellation))
        {
            var answer = await AskAsync(new(ImportVerb.Show), cancellation);
            if (isDone(answer))
            {
                return answer;
            }

            var status = answer.Status!;
            show(status);
            silent = answer.IsReported ? Stopwatch.StartNew() : silent;
            failing = answer.IsReported && status.Problem is not null ? failing : Stopwatch.StartNew();
            if (silent.Elapsed > SilenceLimit)
            {
                throw new CliException(
                    $"The primary does not report on the {status.Noun()}", $"see ./redoubt status {paths.Options(Name)}");
            }

            if (failing.Elapsed > ErrorLimit)
            {
                throw new CliException($"The {status.Noun()} is stalled: {status.Problem}", SeeStatus);
            }
        }
    }

    private async Task<ImportAnswer> AskAsync(ImportRequest request, CancellationToken cancellation) =>
        (await ControlClient.AskAsync(paths, new ControlRequest.OnImport(request), cancellation)).Import!;
}

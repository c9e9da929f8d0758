using System.Collections.Concurrent;
using System.Diagnostics;
using Grpc.Core;
using Grpc.Net.Client;
using Redoubt.Local.Children;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Branches;

/// <summary>Storage's <c>BranchService</c>. Every call may be repeated, so it goes to the next process when one does not answer.</summary>
internal sealed class BranchClient(BranchHost host) : IDisposable
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    /// <summary>For a point before the horizon storage applies WAL. A repeated request continues that work.</summary>
    private static readonly TimeSpan ReplayDeadline = TimeSpan.FromMinutes(30);

    private readonly ConcurrentDictionary<string, GrpcChannel> _channels = [];
    private TlsIdentity? _identity;
    private volatile string? _answered;

    private delegate AsyncUnaryCall<T> Call<T>(BranchService.BranchServiceClient client, CallOptions options);

    /// <summary>Whether the last failure leaves it open if storage has carried the call out.</summary>
    public bool IsInDoubt { get; private set; }

    /// <summary>Whether the last failure came without any answer, so that the call may still take effect.</summary>
    public bool IsOpen { get; private set; }

    /// <param name="request">A creation or a reset.</param>
    /// <param name="whenOpen">What to tell the user if the outcome is open.</param>
    public Task<Branch> CreateAsync(CreateBranchRequest request, string whenOpen) => AskAsync(
        (client, options) => client.CreateAsync(request, options), whenOpen, mayReplay: request.Lsn != 0 || request.UnixUs != 0);

    /// <param name="settle">Volumes whose creation has had no answer: storage decides them first.</param>
    public Task<ListBranchesReply> ListAsync(IReadOnlyCollection<string> settle) =>
        AskAsync((client, options) => client.ListAsync(new ListBranchesRequest { Root = host.Root, Settle = { settle } }, options));

    public Task<Branch> UpdateAsync(UpdateBranchRequest request) =>
        AskAsync((client, options) => client.UpdateAsync(request, options), "the change may still take effect, so repeat the command");

    public Task<Branch> DeleteAsync(string volume) => AskAsync(
        (client, options) => client.DeleteAsync(new DeleteBranchRequest { Root = host.Root, Volume = volume }, options),
        "the branch may still be deleted, so do not write to it, and repeat the command");

    /// <summary>Refuses a change at once, with nothing stored, while too few storage processes run.</summary>
    public void RequireQuorum()
    {
        var down = host.Storage.Where(p => p.Pid is null).Select(p => p.Is.Name).ToList();
        if (host.Spec.Copies - down.Count < host.Spec.WriteQuorum)
        {
            throw new CliException($"Branches need {Plural.Of(host.Spec.WriteQuorum, "copy", "copies")}, and "
                + $"{string.Join(", ", down)} {(down.Count == 1 ? "is" : "are")} down; see ./redoubt status {host.Options}");
        }
    }

    public void Dispose()
    {
        foreach (var channel in _channels.Values)
        {
            channel.Dispose();
        }
    }

    private async Task<T> AskAsync<T>(Call<T> call, string? whenOpen = null, bool mayReplay = false)
    {
        string problem = "no storage process runs";
        var clock = Stopwatch.StartNew();
        (IsInDoubt, IsOpen) = (false, false);
        var untried = new Queue<ManagedProcess.Definition>(
            host.Storage.Where(p => p.Pid is not null).Select(p => p.Is).OrderBy(p => p.Name != _answered));
        while (clock.Elapsed < (mayReplay ? ReplayDeadline : Deadline) && untried.TryDequeue(out var process))
        {
            try
            {
                var options = new CallOptions(deadline: DateTime.UtcNow + CallTimeout, cancellationToken: host.Stopping);
                var answer = await call(new BranchService.BranchServiceClient(ChannelTo(process)), options);
                _answered = process.Name;
                return answer;
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
            {
                throw new CliException($"{process.Name} runs a release without branches; "
                    + $"run ./redoubt down {host.Options}, then ./redoubt up {host.Options}");
            }
            catch (RpcException e) when (IsFinal(e))
            {
                throw new CliException($"{char.ToUpperInvariant(e.Status.Detail[0])}{e.Status.Detail[1..].TrimEnd('.')}.");
            }
            catch (RpcException e)
            {
                IsInDoubt = true;
                host.Stopping.ThrowIfCancellationRequested();
                problem = $"{process.Name}: {(e.Reason() is [_, ..] reason ? reason.TrimEnd('.') : "it does not answer")}";
                if (mayReplay && e.StatusCode == StatusCode.DeadlineExceeded)
                {
                    untried.Enqueue(process);
                }
            }
        }

        IsOpen = IsInDoubt;
        throw new CliException(IsOpen && whenOpen is not null
            ? $"The outcome is open, because too few copies of {host.Spec.Name} answer ({problem}): {whenOpen}; "
                + $"see ./redoubt status {host.Options}"
            : $"The storage of {host.Spec.Name} does not answer ({problem}); see ./redoubt status {host.Options}");
    }

    private static bool IsFinal(RpcException e) => e.Status is { DebugException: null, Detail.Length: > 0 } && e.StatusCode
        is StatusCode.InvalidArgument or StatusCode.NotFound or StatusCode.AlreadyExists or StatusCode.FailedPrecondition
        or StatusCode.OutOfRange or StatusCode.ResourceExhausted or StatusCode.PermissionDenied or StatusCode.Aborted;

    private GrpcChannel ChannelTo(ManagedProcess.Definition process) => _channels.GetOrAdd(process.Endpoint!, endpoint =>
        GrpcChannel.ForAddress(endpoint, new GrpcChannelOptions
        {
            HttpHandler = TlsIdentity.Use(new SocketsHttpHandler { UseProxy = false }, _identity ??= host.Paths.Identity(host.Spec)),
            DisposeHttpClient = true,
            MaxReceiveMessageSize = null,
            InitialReconnectBackoff = TimeSpan.FromMilliseconds(40),
            MaxReconnectBackoff = TimeSpan.FromMilliseconds(250),
        }));
}

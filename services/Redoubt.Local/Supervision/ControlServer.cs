using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Serialization;
using Redoubt.Local.Requests;

namespace Redoubt.Local.Supervision;

/// <summary>The supervisor's unix socket: one JSON line asked, one answered.</summary>
internal sealed class ControlServer : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Supervisor _supervisor;
    private readonly Socket _listener;
    private readonly string _path;
    private readonly Task _accepting;

    public ControlServer(Supervisor supervisor, string path)
    {
        _supervisor = supervisor;
        _path = path;
        File.Delete(path);
        _listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        _listener.Bind(new UnixDomainSocketEndPoint(path));
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        _listener.Listen(512);
        _accepting = AcceptAsync();
    }

    public async ValueTask DisposeAsync()
    {
        File.Delete(_path);
        await _stop.CancelAsync();
        _listener.Dispose();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            var connection = await _listener.AcceptAsync(_stop.Token);
            _ = Task.Run(() => AnswerAsync(connection));
        }
    }

    private async Task AnswerAsync(Socket connection)
    {
        await using var stream = new NetworkStream(connection, ownsSocket: true);
        using var reader = new StreamReader(stream, leaveOpen: true);
        await using var writer = new StreamWriter(stream) { AutoFlush = true };
        ControlAnswer answer;
        try
        {
            var request = JsonSerializer.Deserialize(await reader.ReadLineAsync(_stop.Token) ?? "", ControlJson.Line.ControlRequest)!;
            _supervisor.Upgrades.RequireCompatible(request);
            answer = request.Command switch
            {
                "status" => new ControlAnswer(null, 0, await _supervisor.StatusAsync(), null),
                "release" => new ControlAnswer(null, 0, null, Control.Values.ProductVersion.Current),
                "starting" => new ControlAnswer(null, 0, await _supervisor.StartingAsync(_stop.Token), null),
                "down" => await DownAsync(request.Drain),
                "replica add" => new ControlAnswer(null, 0, null, await _supervisor.AddReplicaAsync(request.Target)),
                "replica declare" => new(null, 0, null, await _supervisor.AddReplicaAsync(request.Replica!.AsOf, request.Replica.Name)),
                "replica remove" => new ControlAnswer(null, 0, null, await _supervisor.RemoveReplicaAsync(request.Target ?? "")),
                "failover" or "switchover" => new ControlAnswer(null, 0, null, await _supervisor.FailoverAsync(request.Target, request.Command == "switchover")),
                "promote" => new ControlAnswer(null, 0, null, await _supervisor.PromoteAsync(request.Target == "force")),
                "demote" => new ControlAnswer(null, 0, null, await _supervisor.Peer.DemoteAsync(request.Force, HasCallerLeft)),
                "peer" => new ControlAnswer(null, 0, null, _supervisor.Peer.Apply()),
                "replace" => new ControlAnswer(null, 0, null, await _supervisor.ReplaceAsync(request.Target ?? "", request.Node)),
                "storage pool" => new(null, 0, null, _supervisor.SetPool(request.Target, request.Amount > 0 ? request.Amount : null)),
                "move" => new ControlAnswer(null, 0, null, await _supervisor.MoveOneAsync()),
                "gateway" => await DoneAsync(_supervisor.SetGatewayAsync(request.Gateway)),
                "layout" => new ControlAnswer(null, 0, null, _supervisor.SetLayout(request.PageCopies, request.PageShards ?? 1)),
                "sleep" => new ControlAnswer(null, 0, null, await _supervisor.SleepAsync()),
                "wake" => await DoneAsync(_supervisor.WakeAsync()),
                "branch" => new ControlAnswer(null, 0, null, null, await _supervisor.Branches.HandleAsync(request.Branch!, HasCallerLeft)),
                "stream" => new ControlAnswer(null, 0, null, null, Streams: await _supervisor.Streams.HandleAsync(request.Stream!)),
                "import" => new ControlAnswer(null, 0, null, null, Import: await _supervisor.Import.HandleAsync(request.Import!)),
                "upgrade" => new ControlAnswer(null, 0, null, null, Upgrade: await _supervisor.Upgrades.HandleAsync(request.Upgrade!)),
                "history" => new ControlAnswer(null, 0, null, null, History: _supervisor.HistoryLaunch),
                "load" => new ControlAnswer(null, 0, null, null, Storage: _supervisor.StorageLaunches),
                "kept status" => new(null, 0, await _supervisor.Kept.Reports.StatusAsync(Guid.Parse(request.Target!), request.Force), null),
                "kept list" => new(null, 0, null, null) { Kept = await _supervisor.Kept.Reports.CountAsync() },
                "kept delete" => new ControlAnswer(null, 0, null, await _supervisor.Kept.Deletion.RunAsync(request.Target!, request.Force)),
                "reload" => new ControlAnswer(null, 0, null, _supervisor.Reload()),
                _ => new ControlAnswer(null, 0, null, await _supervisor.DrillAsync(request.Command, request.Target ?? "", request.Amount)),
            };
        }
        catch (CliException e)
        {
            answer = ControlAnswer.Of(e);
        }
        catch (Exception e) when (e is JsonException or IOException or OperationCanceledException)
        {
            answer = new ControlAnswer(e.Message, CliException.Failed, null, null);
        }

        try
        {
            await writer.WriteLineAsync(JsonSerializer.Serialize(answer, ControlJson.Line.ControlAnswer));
        }
        catch (IOException)
        {
            // The caller went away.
        }

        bool HasCallerLeft() => connection.Poll(0, SelectMode.SelectRead);
    }

    private static async Task<ControlAnswer> DoneAsync(Task work)
    {
        await work;
        return new ControlAnswer(null, 0, null, "done");
    }

    private async Task<ControlAnswer> DownAsync(bool drains)
    {
        await (drains ? ArchiveDrain.RunningAsync(_supervisor, _supervisor.Kept, _supervisor.Stopping) : Task.CompletedTask);
        _supervisor.RequestStop();
        return new ControlAnswer(null, 0, null, drains ? ArchiveDrain.Done : "stopping");
    }
}

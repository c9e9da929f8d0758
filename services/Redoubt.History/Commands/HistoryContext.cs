using System.Globalization;
using System.Security.Cryptography;
using Grpc.Core;
using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Past;
using Redoubt.History.Servers;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol;

namespace Redoubt.History.Commands;

/// <summary>All that a command works with. It connects to nothing before it is asked to.</summary>
internal sealed class HistoryContext : IAsyncDisposable
{
    private readonly HistoryHost _host;

    public HistoryContext(HistoryRequest request, Terminal terminal, HistoryHost host)
    {
        (Request, Terminal, _host) = (request, terminal, host);
        Log = new ChangeLog(host.Storage, host.Root);
        Past = new PastServers(host.Storage, host.Root, host.Bin, host.Start, request);
    }

    public HistoryRequest Request { get; }

    public Terminal Terminal { get; }

    public ChangeLog Log { get; }

    public PastServers Past { get; }

    /// <summary>The application's database.</summary>
    public string DefaultDatabase => _host.Live.Database ?? "postgres";

    /// <summary>Where the command writes.</summary>
    public LiveCluster Live => new(_host.Live, _host.Bin, Past, Request);

    /// <summary>A database of the live cluster, under its present name. It wakes a sleeping primary.</summary>
    /// <exception cref="HistoryException">It is dropped or closed, or the cluster cannot be reached or takes no writes.</exception>
    public Task<Database> LiveAsync(uint databaseOid, CancellationToken cancellation) => Live.FindAsync(databaseOid, cancellation);

    /// <summary>Takes a snapshot of the present.</summary>
    /// <returns>The sentence that says how to get back to it.</returns>
    /// <exception cref="HistoryException">Storage refuses, or does not answer.</exception>
    public async Task<string> KeepPresentAsync(CancellationToken cancellation)
    {
        if (Request.SnapshotPrompt is { } prompt)
        {
            await Terminal.Notes.WriteLineAsync(prompt);
            return await (_host.SnapshotAnswer ?? throw new InvalidOperationException("nobody can answer")).WaitAsync(cancellation);
        }

        string suffix = RandomNumberGenerator.GetHexString(4, lowercase: true);
        string name = string.Create(CultureInfo.InvariantCulture, $"before-recover-{DateTime.UtcNow:yyyyMMdd-HHmmss}-{suffix}");
        try
        {
            await _host.Storage.CallAsync(_host.Root, new StorageCall.TakeSnapshot(_host.Root, name, ""), cancellation);
        }
        catch (RpcException e)
        {
            throw new HistoryException(
                $"No snapshot of the present can be taken ({e.Reason().TrimEnd('.')}), so nothing was replaced; use --as instead.", e);
        }

        return $"Snapshot {name} keeps the replaced rows until you delete it; --at {name} --replace brings them back.";
    }

    public ValueTask DisposeAsync() => Past.DisposeAsync();
}

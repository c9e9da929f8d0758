using Grpc.Core;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;

namespace Redoubt.Local.Clusters;

/// <summary>Calls the storage of a local cluster, and turns its failures into a <see cref="CliException"/>.</summary>
internal static class LocalStorage
{
    /// <param name="processes">Name and gRPC address of each storage process that runs.</param>
    /// <param name="identity">For TLS; null: none.</param>
    public static StorageClient Open(Func<IEnumerable<(string Name, string Endpoint)>> processes, TlsIdentity? identity) =>
        new(processes, () => TlsIdentity.Use(new SocketsHttpHandler { UseProxy = false }, identity));

    /// <exception cref="CliException">Storage refuses the call, or does not answer.</exception>
    public static async Task<T> AskAsync<T>(Task<T> call, string cluster, string options)
    {
        try
        {
            return await call;
        }
        catch (RpcException e)
        {
            throw StorageClient.IsRefusal(e) ? Refusal(e.Status.Detail, CodeOf(e.Refusal()), e.Earliest()) : new CliException(
                $"The storage of {cluster} does not answer ({e.Reason()})", $"see ./redoubt status {options}");
        }
    }

    public static CliException Refusal(string words, FailureCode code = FailureCode.Failed, ulong? earliest = null) =>
        new($"{char.ToUpperInvariant(words[0])}{words[1..].TrimEnd('.')}.", null, code)
        {
            EarliestLsn = earliest is { } lsn ? new Wal.Lsn(lsn).ToString() : null,
        };

    private static FailureCode CodeOf(Refusal refusal) => refusal switch
    {
        Protocol.Refusal.NoSnapshot => FailureCode.NotFound,
        Protocol.Refusal.Taken => FailureCode.AlreadyExists,
        _ => FailureCode.Failed,
    };
}

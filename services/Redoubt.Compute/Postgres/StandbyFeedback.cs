using System.Net.Sockets;
using Redoubt.Control.Values;
using Redoubt.Postgres.Wire;
using static Redoubt.Compute.Postgres.FrontendProtocol;
using static Redoubt.Postgres.Wire.FrontendMessages;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// Keeps rows on the primary that queries of replicas still see (<c>hot_standby_feedback</c>): a connection that tells PostgreSQL what a streaming standby would tell
/// it (protocol-replication.html), and is there only while a replica wants that.
/// </summary>
/// <remarks>None of the log is read that PostgreSQL offers there: it stops offering when the socket is full, and takes feedback all the same (<c>WalSndLoop</c>, walsender.c).
/// No position is ever confirmed, so no commit waits for this standby, whatever <c>synchronous_standby_names</c> says (<c>SyncRepGetCandidateStandbys</c>, syncrep.c).</remarks>
/// <param name="socket">PostgreSQL's, in the folder that only the agent may enter.</param>
/// <param name="role">A superuser.</param>
internal sealed class StandbyFeedback(string socket, Func<string> role) : IDisposable
{
    private NetworkStream? _stream;

    /// <summary>True while PostgreSQL keeps rows for replicas.</summary>
    public bool IsOpen => _stream is not null;

    /// <summary>Tells PostgreSQL from which transaction on replicas need what was deleted; to be said again every few seconds.</summary>
    /// <param name="xmin">With its epoch in the upper half; 0: they need nothing.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="PostgresException">PostgreSQL takes no such connection.</exception>
    /// <exception cref="IOException">It has ended the connection.</exception>
    /// <exception cref="SocketException">It does not listen.</exception>
    public async Task TellAsync(ulong xmin, CancellationToken cancellationToken)
    {
        if (xmin == 0)
        {
            Dispose();
            return;
        }

        try
        {
            _stream ??= await ConnectAsync(socket, stream => StartAsync(stream, cancellationToken), cancellationToken)
                .ConfigureAwait(false);

            // Hot Standby feedback message: time, xmin and its epoch, catalog_xmin and its epoch.
            byte[] message = new MessageBuilder('d').Byte('h').Int64(PostgresClock.Now)
                .Int32((int)xmin).Int32((int)(xmin >> 32)).Int32(0).Int32(0).ToArray();
            await _stream.WriteAsync(message, cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Ends the connection; nothing is kept any more.</summary>
    public void Dispose()
    {
        _stream?.Dispose();
        _stream = null;
    }

    private async Task<NetworkStream> StartAsync(NetworkStream stream, CancellationToken cancellationToken)
    {
        byte[] hello = Startup("user", role(), "replication", "true", "application_name", "redoubt replicas", "wal_sender_timeout", "0");
        await stream.WriteAsync(hello, cancellationToken).ConfigureAwait(false);
        await ReadUntilAsync(stream, 'Z', cancellationToken).ConfigureAwait(false);
        await stream.WriteAsync(Query("IDENTIFY_SYSTEM"), cancellationToken).ConfigureAwait(false);
        string? from = DataRow.Read(await ReadUntilAsync(stream, 'D', cancellationToken).ConfigureAwait(false))[2]; // xlogpos
        await ReadUntilAsync(stream, 'Z', cancellationToken).ConfigureAwait(false);
        await stream.WriteAsync(Query($"START_REPLICATION PHYSICAL {from}"), cancellationToken).ConfigureAwait(false);
        await ReadUntilAsync(stream, 'W', cancellationToken).ConfigureAwait(false);
        return stream;
    }

    /// <summary>Reads messages up to one of a kind and returns its body.</summary>
    private static async Task<byte[]> ReadUntilAsync(NetworkStream stream, char kind, CancellationToken cancellationToken)
    {
        while (true)
        {
            var (type, body) = await ReadAsync(stream, cancellationToken).ConfigureAwait(false);
            if (type == 'E')
            {
                throw new PostgresException(ErrorResponse.Field(body, 'M') ?? "PostgreSQL refuses");
            }

            if (type == kind)
            {
                return body;
            }
        }
    }
}

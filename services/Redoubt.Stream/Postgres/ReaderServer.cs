using System.Net.Sockets;
using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Events;

namespace Redoubt.Streaming.Postgres;

/// <summary>A PostgreSQL server that the reader runs until this object is disposed of.</summary>
internal sealed class ReaderServer(Socket order, ReaderAnswer answer, string database) : IDisposable
{
    public string Volume => answer.Volume!;

    public NpgsqlConnectionStringBuilder Address(params (string Name, string Value)[] settings)
    {
        var server = Sessions.For(answer.User!, database, settings);
        (server.Host, server.Port, server.SslMode, server.ReadBufferSize) = (answer.SocketFolder, answer.Port, SslMode.Disable, 256 << 10);

        // A login reads catalogs, which come from storage.
        server.Timeout = 300;
        return server;
    }

    /// <summary>For the replication connection, whose messages need a <see cref="Transcoder"/>.</summary>
    public string ReplicationAddress(params (string Name, string Value)[] settings)
    {
        var server = Address(settings);
        server.ClientEncoding = Transcoder.Raw;

        // The startup packet must fit, and a long list of tables makes it larger than the default buffer.
        server.WriteBufferSize = 16 << 10;
        return server.ConnectionString;
    }

    public Task<NpgsqlConnection> OpenAsync(CancellationToken cancellation, params (string Name, string Value)[] settings) =>
        Sessions.OpenAsync(Address(settings), cancellation);

    public void Dispose() => order.Dispose();
}

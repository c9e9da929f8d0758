using System.Net.Sockets;
using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Events;

namespace Redoubt.Streaming.Postgres;

/// <summary>A PostgreSQL that the reader runs until this is disposed of.</summary>
internal sealed class ReaderServer(Socket order, ReaderAnswer answer, string database) : IDisposable
{
    private string _encoding = "UTF8";

    public string Volume => answer.Volume!;

    /// <summary>For sessions that read rows, after <see cref="OpenAsync"/>.</summary>
    public NpgsqlConnectionStringBuilder Address(params (string Name, string Value)[] settings)
    {
        var server = Sessions.For(answer.User!, database, settings);
        (server.Host, server.Port, server.SslMode, server.ReadBufferSize) = (answer.SocketFolder, answer.Port, SslMode.Disable, 256 << 10);

        // A login reads catalogs, which come from storage.
        server.Timeout = 300;
        server.ClientEncoding = _encoding;
        return server;
    }

    public async Task<NpgsqlConnection> OpenAsync(CancellationToken cancellation, params (string Name, string Value)[] settings)
    {
        var connection = await Sessions.OpenAsync(Address(settings), cancellation);
        _encoding = SessionSettings.ClientEncodingFor(connection.PostgresParameters["server_encoding"]);
        return connection;
    }

    public void Dispose() => order.Dispose();
}
